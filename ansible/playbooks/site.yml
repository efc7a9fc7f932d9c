---
- name: Install PostgreSQL with Primacy
  # A list of the groups would warn about each one that the inventory lacks.
  hosts: ~primacy_(managers|nodes|pgbouncer|haproxy)$
  gather_facts: false
  become: true
  any_errors_fatal: true
  roles:
    - role: primacy.postgresql.host
    - role: primacy.postgresql.certificates
    - role: primacy.postgresql.manager
    - role: primacy.postgresql.backup
      when: primacy_is_node
    - role: primacy.postgresql.agent
      when: primacy_is_node

- name: Bring changes into effect
  ansible.builtin.import_playbook: upgrade.yml

- name: Connect the applications, and begin the backups
  hosts: ~primacy_(nodes|pgbouncer|haproxy)$
  gather_facts: false
  become: true
  any_errors_fatal: true
  roles:
    - role: primacy.postgresql.databases
      when: inventory_hostname == primacy_first_host
    - role: primacy.postgresql.pooler
      when: primacy_poolers | length > 0
  tasks:
    - name: Start or stop the backups
      ansible.builtin.include_role:
        name: primacy.postgresql.backup
        tasks_from: "{{ 'start' if primacy_has_backups else 'stop' }}"
      when: primacy_has_backups or primacy_found.has_backup_timers

    - name: Sum up
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: summary
      when: inventory_hostname == primacy_first_host and not ansible_check_mode
