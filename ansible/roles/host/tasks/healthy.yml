---
- name: Wait until there is no problem
  ansible.builtin.command:
    cmd: "{{ primacy_command }} check --quiet --allow-pending-restart {{ primacy_cluster | default('') }}"
  environment: "{{ primacy_environment }}"
  register: primacy_check
  until: primacy_check is not failed
  retries: "{{ (primacy_patience / 2) | int }}"
  delay: 2
  changed_when: false
  delegate_to: localhost
  become: false
  when: not ansible_check_mode
