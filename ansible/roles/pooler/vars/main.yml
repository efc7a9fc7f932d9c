---
primacy_pooler_pem: /etc/primacy/tls/client-pooler-{{ primacy_cluster }}.{{ primacy_name }}.pem
primacy_postgres_ca: "{{ '/etc/pgbouncer/roots.pem' if 'ca_file' in primacy_postgres_tls else '/etc/primacy/tls/roots.pem' }}"
primacy_pgbouncer_port: "{{ primacy_pgbouncer_settings.listen_port | default(6432) }}"
primacy_pgbouncer_databases: /etc/pgbouncer/primacy/{{ primacy_cluster }}.ini
primacy_pgbouncer_readers: /etc/pgbouncer/primacy/{{ primacy_cluster }}.readers.ini
primacy_replace_as_postgres: >-
  {{ primacy_as_postgres_with_input }} sh -c 'umask 022 && cat >"$0.new" && mv -T "$0.new" "$0"'
# The databases that get a line NAME_ro. PgBouncer's console takes no longer name.
primacy_read_databases: >-
  {{ primacy_databases | map(attribute='name') | select('match', '.{1,58}$')
  | reject('in', primacy_databases | map(attribute='name') | select('match', '.*_ro$') | map('regex_replace', '_ro$', '') | list) | list }}
primacy_readers_fall_back: "{{ primacy_readers.fall_back | default(false) | bool }}"
primacy_reader_arguments: >-
  --readers {{ primacy_pgbouncer_readers }}
  {{ '--max-lag %s' % primacy_readers.max_lag if 'max_lag' in primacy_readers else '' }}
  {{ '--fall-back' if primacy_readers_fall_back else '' }}
primacy_pgbouncer_defaults:
  listen_addr: "*"
  listen_port: 6432
  unix_socket_dir: /run/postgresql
  pool_mode: transaction
  max_client_conn: 1000
  server_login_retry: 1 # with the default, one failed login blocks a pool for 15 s
  # They show the adapter a dead connection. No tcp_user_timeout: it would also cut a client that reads slowly.
  tcp_keepidle: 4
  tcp_keepintvl: 2
  tcp_keepcnt: 58
  ignore_startup_parameters: extra_float_digits # the JDBC driver sends it
  auth_type: scram-sha-256
  auth_file: /etc/pgbouncer/userlist.txt
  client_tls_sslmode: require
  client_tls_ca_file: /etc/primacy/tls/roots.pem
  client_tls_cert_file: "{{ primacy_pooler_pem }}"
  client_tls_key_file: "{{ primacy_pooler_pem }}"
  server_tls_sslmode: "{{ 'prefer' if primacy_postgres_tls.mode | default('auto') in ['off', false] else 'verify-full' }}"
  server_tls_ca_file: "{{ primacy_postgres_ca }}"
primacy_pooler_programs:
  pgbouncer:
    port: "{{ primacy_pgbouncer_port }}"
    files: [/etc/pgbouncer/pgbouncer.ini, /etc/pgbouncer/userlist.txt, "{{ primacy_postgres_ca }}"]
    arguments: --socket /run/postgresql/.s.PGSQL.{{ primacy_pgbouncer_port }} --databases {{ primacy_pgbouncer_databases }}
  haproxy:
    port: 5000
    files: [/etc/haproxy/haproxy.cfg, /etc/haproxy/primacy.lua, /etc/primacy/tls/roots.pem]
    arguments: --socket {{ primacy_system.haproxy_socket }} --backend primary
