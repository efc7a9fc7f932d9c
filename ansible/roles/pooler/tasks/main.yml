---
- name: Refuse a pooler that no client could use
  ansible.builtin.fail:
    msg: >-
      A pooler needs a role with a password in primacy_roles, and a database in primacy_databases.
      Superusers and roles with replication, access to the server's files, or createrole on PostgreSQL 15 do not count.
      The names of the databases may have only letters, digits, hyphens and underscores. No pooler was changed.
  when: not primacy_logins or primacy_databases | rejectattr('name', 'match', '[A-Za-z0-9_-]+$') | length > 0

- name: Refuse a limit on lag that a pooler would misread
  ansible.builtin.fail:
    msg: Write max_lag of primacy_readers like 512kB, 16MB or 1GB. No pooler was changed.
  when: primacy_readers.max_lag | default('1MB') | string is not match('[0-9]{1,6}(kB|MB|GB)$')

- name: Configure PgBouncer
  ansible.builtin.import_tasks: pgbouncer.yml
  when: "'pgbouncer' in primacy_poolers"

- name: Let SELinux allow HAProxy its ports and those of PostgreSQL
  ansible.builtin.command:
    cmd: setsebool -P haproxy_connect_any on
    creates: /never
  when: "'haproxy' in primacy_poolers and primacy_found.selinux_blocks_haproxy"

# A copy lets HAProxy start without Primacy's package. In a dry run, the package may be missing.
- name: Let HAProxy hold new connections at a failover, and cut those from before a reload
  ansible.builtin.copy:
    src: /usr/share/primacy/docs/examples/haproxy.lua
    remote_src: true
    dest: /etc/haproxy/primacy.lua
    owner: root
    mode: "0644"
  when: "'haproxy' in primacy_poolers and not ansible_check_mode"

- name: Find the nodes whose names have only IPv6 addresses
  ansible.builtin.command:
    argv: [sh, -c, '! getent ahostsv4 "$0" && getent ahostsv6 "$0"', "{{ primacy_addresses[item] }}"]
  loop: "{{ primacy_nodes_by_name.values() | list }}"
  register: primacy_ipv6_lookups
  changed_when: false
  failed_when: false
  check_mode: false
  when: "'haproxy' in primacy_poolers"

- name: Write the configuration of HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/haproxy/haproxy.cfg
    owner: root
    mode: "0644"
    validate: /usr/sbin/haproxy -c -f %s
  when: "'haproxy' in primacy_poolers"

- name: Write the settings of the adapters
  ansible.builtin.copy:
    content: |
      PRIMACY_MANAGERS={{ primacy_manager_addresses | join(',') }}
      PRIMACY_CERTIFICATES=/etc/primacy/tls
      {% for key, value in primacy_log.items() %}
      PRIMACY_LOG_{{ key | upper }}={{ value }}
      {% endfor %}
      ARGUMENTS={{ item }} {{ primacy_cluster }} {{ primacy_pooler_programs[item].arguments }}
      {% if item == 'pgbouncer' and primacy_read_databases %}
      READER_ARGUMENTS={{ primacy_reader_arguments }}
      {% endif %}
    dest: /etc/primacy/pooler-{{ item }}.env
    owner: root
    mode: "0644"
  loop: "{{ primacy_poolers }}"

- name: Start the poolers and their adapters, or load their changed files
  primacy.postgresql.load_units:
    units:
      - name: "{{ item }}"
        on_change: reload
        files: "{{ [primacy_pooler_pem] + primacy_pooler_programs[item].files }}"
      - name: primacy-pooler@{{ item }}
        on_change: restart
        files: ["/etc/primacy/pooler-{{ item }}.env"]
  loop: "{{ primacy_poolers }}"

- name: Wait until the adapters are connected
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: adapters

# psql reads the password from standard input if it has no terminal.
- name: Send a query through each pooler
  primacy.postgresql.repeat_command:
    cmd: "{{ primacy_as_postgres_with_input }} timeout 20 psql -XAt --password -c 'select 1' -U {{ item.1.user | quote }} {{ target | quote }}"
    seconds: 30
    chdir: /
    stdin: "{{ (primacy_roles | selectattr('name', 'eq', item.1.user) | first).password | string }}"
  vars:
    target: host={{ primacy_address }} port={{ primacy_pooler_programs[item.0].port }} dbname={{ item.1.database }} target_session_attrs=primary
  loop: "{{ primacy_poolers | product([] if primacy_is_standby_cluster else primacy_logins) }}"
  register: primacy_queries
  no_log: true
  changed_when: false
  failed_when: false

# The task above shows nothing, because it handles passwords.
- name: Say why a query has failed
  ansible.builtin.fail:
    msg: >-
      Clients cannot reach the primary through {% for each in failures %}{{ each.item.0 }}: {{ each.msg | replace('Password: ', '') }}. {% endfor %}
      Check that `hba` admits this host, and see: journalctl -u {{ primacy_poolers | join(' -u ') }}
  vars:
    failures: "{{ primacy_queries.results | rejectattr('rc', 'eq', 0) }}"
  when: not ansible_check_mode and failures | length > 0
