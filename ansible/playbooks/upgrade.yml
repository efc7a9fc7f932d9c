---
- name: Find the hosts with an old package or configuration
  hosts: ~primacy_(managers|nodes|pgbouncer|haproxy)$
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Compare
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: outdated

# PostgreSQL continues to run, so no switchover is necessary. Hosts with only adapters come after all managers.
- name: Restart Primacy on one host after the other, and where a primary runs at the end
  hosts: "{{ ['all', '!all'] if not groups['primacy_outdated'] | default([])
    else (groups['primacy_standby'] | default([]) + groups['primacy_primary'] | default([]) + groups['primacy_only_adapters'] | default([]))
    | select('in', groups['primacy_outdated']) }}"
  serial: 1
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Restart
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: restart
