---
- name: Make sure that there is no problem before the restart
  ansible.builtin.import_tasks: healthy.yml

- name: Install the package
  ansible.builtin.command:
    cmd: dpkg --install /var/cache/primacy.deb
    creates: /never
  when: primacy_has_new_package

# The module would start one after the other.
- name: Restart the manager and the agent, but not PostgreSQL # noqa: command-instead-of-module
  ansible.builtin.command:
    cmd: systemctl restart {{ primacy_is_manager | ternary('primacy-manager', '') }} {{ primacy_is_node | ternary('primacy-agent', '') }}
    creates: /never
  when: primacy_found is not defined or primacy_is_installed

- name: Restart the holder of the virtual IP address
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: restarted
  loop: "{{ primacy_virtual_ip_units }}"
  when: primacy_found is not defined or primacy_is_installed

- name: Make sure that there is no problem after the restart
  ansible.builtin.import_tasks: healthy.yml
