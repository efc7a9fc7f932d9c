---
- name: Look for what is left to do, such as a restart of PostgreSQL
  ansible.builtin.command:
    cmd: "{{ primacy_command }} check {{ primacy_cluster }}"
  environment: "{{ primacy_environment }}"
  register: primacy_problems
  changed_when: false
  failed_when: false
  delegate_to: localhost
  become: false

- name: Ask for the connection strings of writers and readers
  ansible.builtin.command:
    cmd: "{{ primacy_command }} dsn {{ primacy_cluster }} {{ item }}"
  loop: ["", --readers]
  environment: "{{ primacy_environment }}"
  register: primacy_strings
  changed_when: false
  failed_when: false
  delegate_to: localhost
  become: false

- name: Say how to connect
  ansible.builtin.debug:
    msg: "{{ lookup('ansible.builtin.template', 'summary.j2').splitlines() }}"
