---
- name: Remove the manager from the group
  ansible.builtin.command:
    cmd: "{{ primacy_command }} managers remove {{ primacy_name }}"
    creates: /never
  environment: "{{ primacy_environment }}"
  register: primacy_removed
  changed_when: "'nothing was done' not in primacy_removed.stdout"
  delegate_to: localhost
  become: false

- name: Stop the manager
  ansible.builtin.systemd:
    name: primacy-manager
    enabled: false
    state: stopped
