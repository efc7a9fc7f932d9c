---
- name: Trust no host
  ansible.builtin.import_tasks: refuse_facts.yml

- name: Check the directories of root
  ansible.builtin.import_tasks: directories.yml

- name: Find what the host already has
  primacy.postgresql.inspect_host:
    address: "{{ primacy_address }}"
    bin_dir: "{{ primacy_bin_dir }}"
    node: "{{ {'version': primacy_postgresql_version | string, 'data_dir': primacy_data_dir, 'port': primacy_port} if primacy_is_node else omit }}"
    units: "{{ ['primacy-manager', 'primacy-agent'] + primacy_virtual_ip_units }}"
    poolers: "{{ primacy_poolers }}"
    verify_command: "{{ primacy_system.verify }}"
  register: primacy_found

- name: Refuse an untested PostgreSQL
  ansible.builtin.fail:
    msg: >-
      This node {{ 'has' if primacy_is_adopting else 'would run' }} PostgreSQL {{ untested | first }}, but {{ primacy_tested_text }}.
      {{ 'Set primacy_postgresql_version, and any bin_dir, to one of these.' if not primacy_is_adopting
      else 'Upgrade that database first.' if untested | first < primacy_tested.oldest else 'Use a release of Primacy that is tested with it.' }}
      Nothing was changed.
  vars:
    untested: "{{ [primacy_postgresql_version, primacy_found.node.binaries_version] | select | map('string')
      | map('regex_replace', '[^0-9].*', '') | map('int') | reject('in', primacy_tested_versions) | list }}"
  when: primacy_is_node and untested | length > 0

- name: Refuse what would break the cluster
  ansible.builtin.fail:
    msg: "{{ item.message }} Nothing was changed."
  when: item.wrong
  loop:
    - wrong: "{{ primacy_system.manager not in primacy_found.programs }}"
      message: This host has no {{ primacy_system.manager }}. Set primacy_package to the .deb for Debian, and to the .rpm for Rocky or RHEL.
    - wrong: "{{ groups['primacy_managers'] | length is even }}"
      message: The group primacy_managers needs an odd number of hosts. Add or remove one.
    - wrong: "{{ (primacy_is_manager or primacy_is_node) and primacy_found.has_loopback_address }}"
      message: "{{ primacy_address }} is a loopback address on its own host. Write its real address into /etc/hosts there."
    - wrong: "{{ primacy_found.has_roots and (primacy_certificates ~ '/roots.pem') is not ansible.builtin.exists }}"
      message: This host has certificates, and new ones would lock the others out. Restore {{ primacy_certificates }}.
    - wrong: "{{ server.has_unfinished_upgrade }}"
      message: A major upgrade has not ended. Run the playbook major_upgrade again.
    - wrong: "{{ server.data_of_other_version | length > 0 }}"
      message: >-
        {{ server.data_of_other_version.data_dir | default('') }} has data of PostgreSQL {{ server.data_of_other_version.version | default('') }},
        but primacy_postgresql_version is {{ primacy_postgresql_version }}.
        Correct that and primacy_data_dir. Only the playbook major_upgrade changes the version.
    - wrong: "{{ primacy_found.edited_pooler_files | length > 0 }}"
      message: >-
        The playbook would overwrite your own {{ primacy_found.edited_pooler_files | join(' and ') }}.
        Move that away, or take this host out of the pooler's group.
    - wrong: "{{ primacy_has_backups and primacy_found.own_pgbackrest_files | length > 0 }}"
      message: >-
        This host has your own {{ primacy_found.own_pgbackrest_files | join(' and ') }}.
        Copy its options into primacy_pgbackrest, and move it away.
    - wrong: "{{ server.has_data and not server.has_host_file and not primacy_is_adopting }}"
      message: "{{ primacy_data_dir }} has a database that Primacy has not made. To take it over, use the playbook adopt."
    - wrong: "{{ server.other_data_dir != '' }}"
      message: >-
        The server of this node runs in {{ server.other_data_dir }}, but primacy_data_dir is {{ primacy_data_dir }}.
        Correct that. If the server was adopted, the playbook adopt reads its paths again.
    - wrong: "{{ debian | length > 0 and not server.other_data_dir }}"
      message: >-
        Debian's own PostgreSQL cluster `{{ debian | join(' ') }}` holds port {{ primacy_port }}, or takes it when the host starts. Primacy needs that port.
        If it has your data, use the playbook adopt.
        Otherwise stop it with `pg_ctlcluster {{ debian | join(' ') }} stop`, and write `disabled` into /etc/postgresql/{{ debian | join('/') }}/start.conf.
    - wrong: "{{ server.enabled_unit != '' and not primacy_adopted_server and not server.has_host_file }}"
      message: >-
        {{ server.enabled_unit }} takes port {{ primacy_port }} when the host starts. Primacy needs that port.
        If that server has your data, use the playbook adopt. Otherwise run `systemctl disable --now {{ server.enabled_unit }}`.
    - wrong: "{{ server.is_port_taken and not debian and not server.other_data_dir and '*' in primacy_listen }}"
      message: >-
        Another server holds port {{ primacy_port }}, which Primacy needs. If it has your data, use the playbook adopt.
        Otherwise find it with `ss -ltnp sport {{ primacy_port }}`, and stop it.
    - wrong: "{{ primacy_is_node and not primacy_has_backups and not primacy_is_adopting and primacy_cluster_nodes | map('extract', hostvars)
        | map(attribute='primacy_pgbackrest', default={}) | select | length > 0 }}"
      message: This node lacks primacy_pgbackrest, so it could not archive as the primary. Set that for all nodes of the cluster.
    - wrong: "{{ primacy_virtual_ip_units | length > 0 and not primacy_listen | intersect(['*', '0.0.0.0', primacy_virtual_ip]) }}"
      message: PostgreSQL would not listen on the virtual IP address. Remove primacy_listen.
    - wrong: "{{ primacy_hba is defined }}"
      message: primacy_hba would be ignored. Write its lines as `hba` into primacy_configuration.
  loop_control:
    label: check
  vars:
    server: "{{ primacy_found.node }}"
    debian: "{{ [server.debian_cluster.version, server.debian_cluster.name] if server.debian_cluster else [] }}"

# Only the operator knows which networks may connect.
- name: Say which ports the firewall must admit
  ansible.builtin.debug:
    msg: >-
      firewalld runs here, and the playbook does not change it. If it blocks Primacy, the playbook will wait and then fail. To admit your network:
      firewall-cmd --permanent --zone=internal --add-source=NETWORK &&
      firewall-cmd --permanent --zone=internal --add-port={7400-7402,8008-8009,{{ primacy_port }},6432,5000-5001}/tcp && firewall-cmd --reload
  when: "primacy_found.has_firewalld and 'primacy' not in primacy_found.programs"

- name: Make the directory of Debian's settings for PostgreSQL
  ansible.builtin.file:
    path: /etc/postgresql-common/createcluster.d
    state: directory
    mode: "0755"
  when:
    - primacy_is_node and not primacy_uses_rpm and not primacy_found.has_createcluster_setting
    - not (primacy_adopted_server and primacy_found.node.has_data)

- name: Keep Debian from creating a database cluster of its own
  ansible.builtin.copy:
    dest: /etc/postgresql-common/createcluster.d/primacy.conf
    content: "create_main_cluster = false\n"
    mode: "0644"
  when:
    - primacy_is_node and not primacy_uses_rpm and not primacy_found.has_createcluster_setting
    - not (primacy_adopted_server and primacy_found.node.has_data)

# This frees the locks of a lost client. Unlike tcp_user_timeout in PostgreSQL or a pooler, it spares a client that only reads slowly.
- name: Let the kernel give up on a dead peer after 205 s instead of 15 minutes
  when: (primacy_is_node or primacy_poolers | length > 0) and not primacy_found.has_kernel_limit
  block:
    - name: Create the directory for the kernel's settings
      ansible.builtin.file:
        path: /etc/sysctl.d
        state: directory
        mode: "0755"

    - name: Limit the kernel's retransmissions from the next boot on
      ansible.builtin.copy:
        content: |
          # Written by Ansible for Primacy, which keeps your changes.
          net.ipv4.tcp_retries2 = 9
        dest: /etc/sysctl.d/50-primacy.conf
        mode: "0644"

    - name: Limit the kernel's retransmissions now
      ansible.builtin.command: /lib/systemd/systemd-sysctl --prefix=/net/ipv4/tcp_retries2
      changed_when: true

- name: Install PostgreSQL
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: "{{ primacy_system.server_packages | map('replace', 'VERSION', primacy_postgresql_version) }}"
    update_cache: true
  when: primacy_is_node and not primacy_is_adopting and 'postgres' not in primacy_found.programs

- name: Install the programs for the virtual IP address
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: "{{ primacy_system.virtual_ip_packages }}"
    update_cache: true
  when: primacy_virtual_ip_units | length > 0 and 'arping' not in primacy_found.programs

# The adapters need the user postgres, its directory for sockets, and psql.
- name: Install the poolers
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: "{{ missing }}"
    update_cache: true
  vars:
    has_adapter_packages: "{{ primacy_is_node or ['psql', 'pg_lsclusters'] is subset(primacy_found.programs)
      or (primacy_uses_rpm and 'postgres' in primacy_found.programs) }}"
    missing: "{{ primacy_poolers | reject('in', primacy_found.programs)
      + ([] if has_adapter_packages else primacy_system.adapter_packages | map('replace', 'VERSION', primacy_postgresql_version)) }}"
  when: primacy_poolers | length > 0 and missing | length > 0

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ primacy_package }}"
    dest: "{{ primacy_system.package }}"
    mode: "0644"
  when: "'primacy' not in primacy_found.programs"

- name: Install the package
  ansible.builtin.command:
    cmd: "{{ primacy_system.install }} {{ primacy_system.package }}"
    creates: /usr/bin/primacy
  when: "'primacy' not in primacy_found.programs"

- name: Prepare the watchdog and the fence commands
  ansible.builtin.include_tasks: fences.yml
  when: (primacy_is_node and primacy_watchdog | length > 0) or (primacy_is_manager and primacy_fenced_hosts | length > 0)

- name: Write the configuration
  ansible.builtin.template:
    src: primacy.yaml.j2
    dest: /etc/primacy/primacy.yaml
    owner: root
    mode: "0644"
    # The check runs the postgres of bin_dir. The user postgres cannot enter the directory of the new file.
    validate: >-
      sh -c 'cd / && PRIMACY_CACHE=off {{ primacy_as_postgres_with_input if primacy_is_node else '' }}
      /usr/bin/primacy check-config --config /dev/stdin <%s'
  register: primacy_host_file
  when: primacy_is_manager or primacy_is_node
