---
- name: Make sure that there is no problem before the restart
  ansible.builtin.import_tasks: healthy.yml

- name: Install the package
  ansible.builtin.command:
    cmd: "{{ primacy_system.install }} {{ primacy_system.package }}"
    creates: /never
  when: primacy_has_new_package

# One after the other: an agent that starts beside a manager leaves the health checks unanswered for longer.
- name: Restart the manager and the agent, but not PostgreSQL
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: restarted
  loop: "{{ primacy_is_manager | ternary(['primacy-manager'], []) + primacy_is_node | ternary(['primacy-agent'], []) }}"
  when: primacy_found is not defined or primacy_is_installed

- name: Restart the holder of the virtual IP address
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: restarted
  loop: "{{ primacy_virtual_ip_units }}"
  when: primacy_found is not defined or primacy_is_installed

- name: Restart the adapters that run, which no client notices # noqa: command-instead-of-module
  ansible.builtin.command:
    cmd: systemctl try-restart --show-transaction primacy-pooler@*
    creates: /never
  register: primacy_adapters
  when: primacy_poolers | length > 0

- name: Wait for them
  ansible.builtin.import_tasks: adapters.yml
  when: primacy_poolers | reject('in', primacy_adapters.stderr | default('')) | length == 0

- name: Make sure that there is no problem after the restart
  ansible.builtin.import_tasks: healthy.yml
