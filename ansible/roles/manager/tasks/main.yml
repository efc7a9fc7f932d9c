---
- name: Start the manager
  ansible.builtin.systemd:
    name: primacy-manager
    enabled: true
    state: started
  when: primacy_is_installed

- name: Ask the leader which managers take part
  ansible.builtin.command:
    cmd: "{{ primacy_command }} status --output json"
  environment: "{{ primacy_environment }}"
  register: primacy_group
  until: primacy_group is not failed
  retries: "{{ (primacy_patience / 2) | int }}"
  delay: 2
  changed_when: false
  failed_when: not ansible_check_mode and (primacy_group.rc != 0 or 'MANAGER_ROLE_LEADER' not in primacy_group.stdout)
  check_mode: false
  delegate_to: localhost
  become: false
  when: inventory_hostname == primacy_first_manager

- name: Add the manager to the group
  ansible.builtin.command:
    cmd: "{{ primacy_command }} managers add {{ primacy_address }}:7400"
    creates: /never
  environment: "{{ primacy_environment }}"
  throttle: 1
  delegate_to: localhost
  become: false
  when: primacy_members | length > 0 and primacy_name not in primacy_members
