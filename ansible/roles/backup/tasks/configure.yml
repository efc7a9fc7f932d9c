---
- name: Install pgBackRest
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: pgbackrest
    update_cache: true
  when: "'pgbackrest' not in primacy_found.programs"

- name: Try the configuration
  ansible.builtin.import_tasks: look.yml
  when: not ansible_check_mode or 'pgbackrest' in primacy_found.programs

- name: Write the configuration of pgBackRest
  ansible.builtin.template:
    src: pgbackrest.conf.j2
    dest: /etc/pgbackrest.conf
    owner: root
    group: postgres
    mode: "0640"
  diff: false
