---
- name: Prepare the repository
  when: inventory_hostname == primacy_first_host
  block:
    - name: Find the primary
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: status
      vars:
        primacy_awaited: the primary
        primacy_conditions: [--cluster, "{{ primacy_cluster }}"]

    # After failures, the archiver sleeps for a minute. A reload wakes it.
    - name: Create the stanza
      ansible.builtin.shell:
        cmd: >-
          {{ primacy_as_postgres }} {{ primacy_pgbackrest_command }} stanza-create &&
          {{ primacy_as_postgres }} {{ primacy_backup_psql }} -c 'select pg_reload_conf()'
        chdir: /
        creates: /never
      delegate_to: "{{ primacy_nodes_by_name[primacy_status_of_cluster.primary | default('')] | default(inventory_hostname) }}"

- name: Make sure that each node sees the stanza
  ansible.builtin.import_tasks: look.yml
  vars:
    primacy_stanza_expected: true
