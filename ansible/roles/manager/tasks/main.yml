---
- name: Start the manager
  ansible.builtin.systemd:
    name: primacy-manager
    enabled: true
    state: started
  when: primacy_is_manager and primacy_is_installed and 'primacy-manager' not in primacy_found.started_units

- name: Ask the leader which managers and clusters exist
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: status
  vars:
    primacy_awaited: the managers
  run_once: true

- name: Go no further during a pause
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: unpaused

- name: Add the manager to the group
  ansible.builtin.command:
    cmd: "{{ primacy_command }} managers add {{ primacy_address }}:7400"
    creates: /never
  environment: "{{ primacy_environment }}"
  throttle: 1
  delegate_to: localhost
  become: false
  when: primacy_is_manager and primacy_members | length > 0 and primacy_name not in primacy_members
