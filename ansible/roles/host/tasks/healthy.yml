---
# HAProxy learns of a new node, address or certificate only at the end of the playbook.
- name: Wait until there is no problem
  ansible.builtin.command:
    cmd: >-
      {{ primacy_command }} check --quiet --wait {{ primacy_wait_timeout | int }} --while-advancing
      --allow-pending-restart --allow-outdated-haproxy {{ primacy_cluster | default('') }}
  environment: "{{ primacy_environment }}"
  changed_when: false
  delegate_to: localhost
  become: false
  when: not ansible_check_mode
