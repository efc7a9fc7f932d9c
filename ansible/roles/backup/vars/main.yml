---
primacy_pgbackrest_defaults:
  repo1-retention-full: 2
  repo1-bundle: true
  compress-type: lz4
  # In /tmp, another user could take the directory first, and archiving would stop.
  lock-path: /run/postgresql/pgbackrest
primacy_pgbackrest_command: pgbackrest --stanza={{ primacy_cluster }}
# The shell and systemd both understand the quotes of JSON.
primacy_backup_psql: >-
  env {{ primacy_session.items() | map('join', '=') | map('to_json') | join(' ') }}
  psql -h {{ primacy_socket_dir | quote }} -p {{ primacy_port }} -XAt

# The role `agent` adds these keys to the cluster's configuration.
primacy_backup_configuration:
  parameters:
    archive_mode: "on"
    archive_command: '{{ primacy_pgbackrest_command }} archive-push "%p"'
    archive_timeout: 60s
  backup:
    restore_command: '{{ primacy_pgbackrest_command }} archive-get %f "%p"'
    verify_command: '{{ primacy_pgbackrest_command }} restore --pg1-path="%d" --tablespace-map-all="%t"'
  clone:
    command: '{{ primacy_pgbackrest_command }} restore --delta --pg1-path="%d"'

# What repository.py has found on this host, and on which hosts it has found the stanza.
primacy_repository: "{{ primacy_repository_answer.stdout | default('{}', true) | from_json }}"
primacy_hosts_with_stanza: >-
  {%- set hosts = [] -%}
  {%- for host in primacy_cluster_nodes if (hostvars[host].primacy_repository_answer.stdout | default('{}', true) | from_json).stanza | default(false) -%}
  {%- set _ = hosts.append(host) -%}
  {%- endfor -%}
  {{ hosts }}

# With a repository host, pgBackRest begins a backup only there. Without SSH, the nodes cannot do that.
primacy_nodes_back_up: "{{ primacy_pgbackrest['repo1-host-type'] | default('ssh') == 'ssh' }}"
primacy_backup_command: >-
  {% if 'repo1-host' in primacy_pgbackrest -%}
  ssh -o BatchMode=yes -o ServerAliveInterval=60
  {{ '-p %s' % primacy_pgbackrest['repo1-host-port'] if 'repo1-host-port' in primacy_pgbackrest else '' }}
  {{ primacy_pgbackrest['repo1-host-user'] | default('pgbackrest') }}@{{ primacy_pgbackrest['repo1-host'] }}
  {{ primacy_pgbackrest['repo1-host-cmd'] | default('pgbackrest') }} --stanza={{ primacy_cluster }}
  {{ '--config=%s' % primacy_pgbackrest['repo1-host-config'] if 'repo1-host-config' in primacy_pgbackrest else '' }}
  {% else %}{{ primacy_pgbackrest_command }}{% endif %}
  --log-level-console=info backup
primacy_backup_jobs:
  - name: full
    description: Full backup
    before: "{{ primacy_backup_psql }} -f /etc/primacy/checkpoint.sql"
    command: "{{ primacy_backup_command }} --type=full"
    schedule: "{{ primacy_backup_schedule.full | default('Sun 01:00') if primacy_nodes_back_up else 'never' }}"
    after: primacy-agent.service
  - name: diff
    description: Differential backup
    before: "{{ primacy_backup_psql }} -f /etc/primacy/checkpoint.sql"
    command: "{{ primacy_backup_command }} --type=diff"
    schedule: "{{ primacy_backup_schedule['diff'] | default('Mon..Sat 01:00') if primacy_nodes_back_up else 'never' }}"
    after: primacy-backup-full.service
  - name: verify
    description: Verification of the newest backup
    command: primacy backup verify {{ primacy_cluster }}
    schedule: "{{ primacy_backup_schedule.verify | default('04:00') }}"
    after: primacy-backup-full.service primacy-backup-diff.service
