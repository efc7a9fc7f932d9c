---
- name: Find the primary
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: status
  vars:
    primacy_awaited: the primary
    primacy_conditions: [--cluster, "{{ primacy_cluster }}"]

# With --check, the cluster may not exist yet. A standby cluster gets its roles and databases from its source.
- name: Remember its host
  ansible.builtin.set_fact:
    primacy_primary_host: "{{ primacy_nodes_by_name[primacy_status_of_cluster.primary]
      if primacy_status_of_cluster and not primacy_is_standby_cluster else primacy_cluster_nodes[0] }}"

- name: Create the roles and databases
  ansible.builtin.command:
    argv: "{{ primacy_as_postgres_with_input.split() + ['python3', '-I', '-c', lookup('ansible.builtin.file', 'create.py')] }}"
    chdir: /
    stdin: "{{ request | to_json(vault_to_text=true) }}"
  vars:
    request:
      psql: "{{ primacy_bin_dir }}/psql"
      session: "{{ primacy_session }}"
      socket: "{{ primacy_socket_dir }}"
      port: "{{ primacy_adopted_servers[primacy_primary_host].port | default(5432) }}"
      replication_role: "{{ primacy_postgres.replication.user | default('primacy_replication') }}"
      seconds: "{{ primacy_wait_timeout }}"
      dry_run: "{{ ansible_check_mode }}"
      roles: "{{ primacy_roles }}"
      databases: "{{ primacy_databases }}"
  register: primacy_catalog
  no_log: true
  changed_when: false
  failed_when: false
  check_mode: false
  delegate_to: "{{ primacy_primary_host | default(inventory_hostname) }}"
  when: primacy_status_of_cluster | length > 0 and not primacy_is_standby_cluster and (primacy_roles + primacy_databases) | length > 0

# The task above shows nothing, because it handles passwords.
- name: Show what has changed in the roles and databases
  ansible.builtin.debug:
    msg: "{{ primacy_catalog.stderr_lines | default([]) }}"
  changed_when: true
  failed_when: primacy_catalog.rc != 0
  when: primacy_catalog is not skipped and (primacy_catalog.rc != 0 or primacy_catalog.stderr != '')
