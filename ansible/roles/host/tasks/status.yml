---
- name: Wait for {{ primacy_awaited }}
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, role_path ~ '/files/await_status.py', primacy_command,
      (0 if primacy_may_be_new else primacy_wait_timeout | int) | string] + primacy_conditions | default([]) }}"
  environment: "{{ primacy_environment }}"
  vars:
    # A dry run starts nothing, so it waits only for what an earlier run has created.
    primacy_may_be_new: "{{ ansible_check_mode and (primacy_is_adopting or primacy_certificates is not ansible.builtin.exists
      or not (primacy_certificates ~ '/' ~ (primacy_cluster if primacy_conditions is defined else '*') ~ '.applied.yaml') | ansible.builtin.fileglob) }}"
  register: primacy_status
  changed_when: false
  failed_when: primacy_status.rc != 0 and not primacy_may_be_new
  check_mode: false
  delegate_to: localhost
  become: false
