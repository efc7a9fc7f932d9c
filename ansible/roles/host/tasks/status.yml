---
- name: Wait for {{ primacy_awaited }}
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, role_path ~ '/files/await_status.py', primacy_command,
      (0 if ansible_check_mode else primacy_patience | int) | string] + primacy_conditions | default([]) }}"
  environment: "{{ primacy_environment }}"
  register: primacy_status
  changed_when: false
  # With --check, the cluster may not exist yet.
  failed_when: primacy_status.rc != 0 and not ansible_check_mode
  check_mode: false
  delegate_to: localhost
  become: false
