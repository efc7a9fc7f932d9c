---
- name: Trust no host
  ansible.builtin.import_tasks: refuse_facts.yml

- name: List the managers
  ansible.builtin.command:
    cmd: "{{ primacy_command }} status --output json"
  environment: "{{ primacy_environment }}"
  register: primacy_group
  changed_when: false
  failed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Remove the manager from the group
  ansible.builtin.command:
    cmd: "{{ primacy_command }} managers remove {{ primacy_name }}"
    creates: /never
  environment: "{{ primacy_environment }}"
  changed_when: primacy_name in (primacy_group.stdout | default('{}', true) | from_json).managers | default([]) | map(attribute='id') | list
  delegate_to: localhost
  become: false

- name: Stop the manager
  ansible.builtin.systemd:
    name: primacy-manager
    enabled: false
    state: stopped
