---
# For the commands on your own machine.
primacy_environment:
  PRIMACY_CLIENT_FILE: none
  PRIMACY_CERTIFICATES: "{{ primacy_certificates }}"
  PRIMACY_MANAGERS: "{{ primacy_manager_addresses | join(',') }}"
primacy_usual_client_file: "{{ lookup('ansible.builtin.env', 'PRIMACY_CLIENT_FILE') | regex_replace('^none$', '')
  or (lookup('ansible.builtin.env', 'XDG_CONFIG_HOME') or '~/.config' | expanduser) ~ '/primacy/client.yaml' }}"
primacy_usual_client: "{{ (lookup('ansible.builtin.file', primacy_usual_client_file | realpath) | from_yaml or {})
  if primacy_usual_client_file is ansible.builtin.exists else {} }}"
# The file of other managers stays as it is.
primacy_client_file: "{{ primacy_usual_client_file if not primacy_usual_client
  or (primacy_usual_client.managers | default([]) | intersect(primacy_manager_addresses)
  and primacy_usual_client.certificates | default('') | expanduser | realpath == primacy_certificates | realpath)
  else primacy_certificates | realpath ~ '/client.yaml' }}"

# About the other hosts. `hostvars` lacks the defaults of roles.
primacy_hosts: "{{ (groups['primacy_nodes'] + groups['primacy_pgbouncer'] | default([]) + groups['primacy_haproxy'] | default([])) | unique }}"
primacy_addresses: >-
  {%- set addresses = {} -%}
  {%- for host in primacy_hosts | union(groups['primacy_managers']) -%}
  {%- set _ = addresses.update({host: hostvars[host]['primacy_address'] | default(host)}) -%}
  {%- endfor -%}
  {{ addresses }}
primacy_manager_addresses: "{{ groups['primacy_managers'] | map('extract', primacy_addresses) | map('regex_replace', '$', ':7400') }}"
primacy_cluster_hosts: "{{ primacy_hosts | zip(primacy_hosts | map('extract', hostvars, 'primacy_cluster'))
  | selectattr('1', 'eq', primacy_cluster | default('')) | map('first') }}"
primacy_cluster_nodes: "{{ primacy_cluster_hosts | select('in', groups['primacy_nodes']) }}"
primacy_nodes_by_name: >-
  {%- set nodes = {} -%}
  {%- for host in primacy_cluster_nodes -%}
  {%- set _ = nodes.update({hostvars[host]['primacy_name'] | default(hostvars[host]['inventory_hostname_short']): host}) -%}
  {%- endfor -%}
  {{ nodes }}
primacy_haproxy_addresses: "{{ primacy_cluster_hosts | select('in', groups['primacy_haproxy'] | default([])) | map('extract', primacy_addresses) }}"
# This host does what is needed once for its cluster. It is a node, if the play has one.
primacy_first_host: "{{ primacy_cluster_hosts | select('in', ansible_play_hosts_all) | first | default('') }}"

# What differs between Debian, and Rocky or RHEL with PostgreSQL's own RPMs. The name of the package decides, so no playbook needs facts.
primacy_uses_rpm: "{{ primacy_package | default('') is search('[.]rpm$') }}"
primacy_system: "{{ primacy_systems['rpm' if primacy_uses_rpm else 'deb'] }}"
primacy_systems:
  deb:
    manager: apt
    package: /var/cache/primacy.deb
    install: dpkg --install
    verify: dpkg --verify
    home: /var/lib/postgresql
    bin_dir: /usr/lib/postgresql/%s/bin
    server_packages: [postgresql-VERSION]
    adapter_packages: [postgresql-common, postgresql-client]
    virtual_ip_packages: [iproute2, iputils-arping]
    pgbouncer: /usr/sbin/pgbouncer
    haproxy_socket: /run/haproxy/primacy.sock
  rpm:
    manager: dnf
    package: /var/cache/primacy.rpm
    install: rpm --upgrade --force # like dpkg, this also takes the same version or an older one
    verify: rpm --verify
    home: /var/lib/pgsql
    bin_dir: /usr/pgsql-%s/bin
    server_packages: [postgresqlVERSION-server, postgresqlVERSION-contrib]
    adapter_packages: [postgresqlVERSION-server] # it starts no server
    virtual_ip_packages: [iproute, iputils]
    pgbouncer: /usr/bin/pgbouncer
    haproxy_socket: /var/lib/haproxy/primacy.sock # SELinux allows sockets there

primacy_tested: {oldest: 15, newest: 19}
primacy_tested_versions: "{{ range(primacy_tested.oldest, primacy_tested.newest + 1) | list }}"
primacy_tested_text: Primacy is tested only with PostgreSQL {{ primacy_tested.oldest }} to {{ primacy_tested.newest }}

# About this host.
# Root writes to these directories, and to those of the host's poolers.
primacy_root_directories:
  - /etc/primacy
  - /etc/primacy/tls
  - /etc/primacy/operator
  - /etc/postgresql-common/createcluster.d
  - /etc/sysctl.d
  - /etc/systemd/system
  - /etc/systemd/system/pgbouncer.service.d
  - /etc/udev/rules.d
  - /var/cache
  - /var/lib/primacy
  - /var/lib/primacy/major-upgrade
  - /var/lib/primacy/major-upgrade/python
primacy_is_manager: "{{ inventory_hostname in groups['primacy_managers'] }}"
primacy_is_node: "{{ inventory_hostname in groups['primacy_nodes'] }}"
primacy_poolers: "{{ [] if primacy_is_adopting else ['primacy_pgbouncer', 'primacy_haproxy'] | select('in', group_names) | map('replace', 'primacy_', '') }}"
primacy_has_backups: "{{ primacy_is_node and not primacy_is_adopting and primacy_pgbackrest | default({}, true) | length > 0 }}"
# The first pgBackRest that knows this version of PostgreSQL.
primacy_oldest_pgbackrest: "{{ [2, {15: 41, 16: 46, 17: 53, 18: 55}.get(primacy_postgresql_version | int, 59)] }}"
primacy_has_new_package: "{{ primacy_copied.changed or primacy_newer.has_new_package }}"
primacy_status_of_cluster: "{{ (primacy_status.stdout | default('{}', true) | from_json).clusters | default([])
  | selectattr('name', 'eq', primacy_cluster | default('')) | first | default({}) }}"
# False only with --check before the package is on the host.
primacy_is_installed: "{{ not ansible_check_mode or 'primacy' in primacy_found.programs }}"
primacy_virtual_ip_units: "{{ ['primacy-virtual-ip@' ~ primacy_virtual_ip] if primacy_is_node and primacy_virtual_ip and not primacy_is_adopting else [] }}"

# What the playbook adopt has read from the running servers, by host. It replaces the defaults, also in later playbooks.
primacy_is_adopting: "{{ primacy_beside_servers | default(false) }}"
primacy_adopted_file: "{{ primacy_certificates }}/{{ primacy_cluster | default('') }}.adopted.json"
primacy_remembered_servers: "{{ lookup('ansible.builtin.file', primacy_adopted_file) | from_json if primacy_adopted_file is ansible.builtin.exists else {} }}"
primacy_adopted_servers: "{{ primacy_running_servers if primacy_running_servers is defined else primacy_remembered_servers }}"
primacy_adopted_server: "{{ primacy_adopted_servers.get(inventory_hostname, {}) }}"
# A new node takes the version of an adopted one.
primacy_adopted_model: "{{ primacy_adopted_server or primacy_adopted_servers.values() | first | default({}) }}"
# The keys of agent.postgres that have no variable. After a major upgrade, the adopted paths are those of the old data.
primacy_server: >-
  {%- set adopted = primacy_adopted_server -%}
  {%- set same = adopted and adopted.version == primacy_postgresql_version | int and adopted.data_dir == primacy_data_dir -%}
  {{ {} | combine(adopted.paths if same else {}, {'admin': {'socket': adopted.socket}} if adopted else {}, primacy_postgres, recursive=true) }}
primacy_bin_dir: "{{ primacy_server.bin_dir | default(primacy_system.bin_dir % primacy_postgresql_version) }}"
primacy_socket_dir: "{{ primacy_server.admin.socket | default('/var/run/postgresql') }}"
# Root runs no program and opens no path that postgres can change. That user must not get Ansible's terminal, where it could forge
# a task's result: not as the controlling terminal, and not as standard input. So the second form needs an input of its own.
primacy_as_postgres: sh -c 'exec "$@" </dev/null' sh {{ primacy_as_postgres_with_input }}
primacy_as_postgres_with_input: setsid --wait runuser --user postgres --
# The environment of each psql that logs in as a superuser.
primacy_session: "{{ primacy_postgresql_version | primacy.postgresql.session_environment }}"
primacy_port: "{{ primacy_adopted_server.port | default(5432) }}"
primacy_names_source: "{{ primacy_configuration | default({}) | select('match', 'source($|[.])') | length > 0 }}"
# A new cluster with a source begins as a standby cluster. Later, only the managers know the role of the site.
primacy_is_standby_cluster: "{{ primacy_status_of_cluster.phase | default('') == 'PHASE_FOLLOWING'
  or (primacy_names_source and primacy_status_of_cluster.phase | default('PHASE_CREATED') == 'PHASE_CREATED') }}"
primacy_is_unmanaged: "{{ primacy_status_of_cluster.phase | default('') in ['PHASE_OBSERVING', 'PHASE_ADOPTING'] }}"
primacy_fenced_hosts: "{{ groups['all'] | map('extract', hostvars) | selectattr('primacy_fence', 'defined') | selectattr('primacy_fence')
  | map(attribute='inventory_hostname') | list }}"

# For the playbook patch. After a stop, newer updates must not bring a finished host back into the round: it may have the primary by now.
primacy_is_in_round: "{{ primacy_patches.is_unfinished or (primacy_patches.is_due
  and ansible_play_hosts_all | map('extract', hostvars, ['primacy_patches', 'is_unfinished']) | select | length == 0) }}"
# A container has the boot ID of its machine, so the start of the first process counts too.
primacy_boot_command: cat /proc/sys/kernel/random/boot_id && cut -d ' ' -f 22 /proc/1/stat
primacy_pooler_counts:
  pgbouncer: "{{ primacy_cluster_hosts | select('in', groups['primacy_pgbouncer'] | default([])) | length }}"
  haproxy: "{{ primacy_haproxy_addresses | length }}"
# The clients of the only pooler have nowhere else to go.
primacy_drained_poolers: "{{ primacy_poolers | zip(primacy_poolers | map('extract', primacy_pooler_counts) | map('int'))
  | selectattr('1', 'gt', 1) | map('first') }}"
primacy_drained_ports: >-
  {%- set ports = {} -%}
  {%- for pooler in primacy_drained_poolers -%}
  {%- set others = primacy_cluster_hosts | select('in', groups['primacy_' ~ pooler]) | reject('eq', inventory_hostname) -%}
  {%- for port in ([5000, 5001] if pooler == 'haproxy' else [primacy_pgbouncer_settings.listen_port | default(6432)]) -%}
  {%- set _ = ports.update({port | string: others | map('extract', primacy_addresses)}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ ports }}
primacy_patched_host:
  command: "{{ primacy_command }}"
  seconds: "{{ primacy_wait_timeout }}"
  cluster: "{{ primacy_cluster | default('') }}"
  node: "{{ primacy_name if primacy_is_node else '' }}"
  is_manager: "{{ primacy_is_manager }}"
  poolers: "{{ primacy_pooler_counts.values() | map('int') | sum }}"
  virtual_ip: "{{ primacy_virtual_ip }}"
  accept: "{{ accept | default([]) }}"

primacy_accepts_weaker_durability: "{{ 'durability' in [accept | default([])] | flatten | join(',') | split(',') }}"
