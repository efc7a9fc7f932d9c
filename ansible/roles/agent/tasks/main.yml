---
- name: Refuse to create an empty cluster on hosts with data
  ansible.builtin.fail:
    msg: >-
      {{ primacy_data_dir }} has a database, but the managers know no cluster {{ primacy_cluster }}. Nothing was changed in PostgreSQL.
      To take it over, use the playbook adopt. If the managers have lost their data, see `primacy managers recover --help`.
  when: "primacy_found.node.has_data and primacy_status.rc == 0 and not primacy_status_of_cluster"

- name: Create the cluster, and start the agent
  ansible.builtin.import_tasks: start.yml

- name: Start the holder of the virtual IP address
  ansible.builtin.systemd:
    name: "{{ item }}"
    enabled: true
    state: started
  loop: "{{ primacy_virtual_ip_units }}"
  when: primacy_is_installed and item not in primacy_found.started_units

# A new cluster has a failing archiver until then. A running one gets its archive_command only afterwards.
- name: Prepare the repository of the backups
  ansible.builtin.include_role:
    name: primacy.postgresql.backup
    tasks_from: stanza
  when: primacy_has_backups and not ansible_check_mode and not primacy_repository.stanza and not primacy_is_standby_cluster

- name: Wait until a failover would work
  ansible.builtin.include_role:
    name: primacy.postgresql.host
    tasks_from: healthy
  when: inventory_hostname == primacy_first_host and primacy_started_agents | length > 0

# After new nodes have joined, because it may ask for more synchronous standbys.
- name: Configure the cluster
  ansible.builtin.include_tasks: configure.yml
  vars:
    ansible_no_target_syslog: true # the configuration may contain passwords
  when: primacy_created is not changed and inventory_hostname == primacy_first_host
