---
# The secrets come first. From a role's new password until the login below, PgBouncer can open no server connection for that role.
- name: Read the SCRAM secrets that PgBouncer has
  ansible.builtin.command:
    cmd: "{{ primacy_as_postgres }} cat /etc/pgbouncer/userlist.txt"
  register: primacy_former_secrets
  no_log: true
  changed_when: false
  failed_when: false
  check_mode: false

# The check of the configuration needs this file, and the RPM brings none.
- name: Give PgBouncer the SCRAM secrets of the roles
  ansible.builtin.copy:
    content: "{{ hostvars[primacy_first_host].primacy_catalog.stdout | default('') }}\n"
    dest: /etc/pgbouncer/userlist.txt
    owner: postgres
    mode: "0600"
  register: primacy_secrets
  no_log: true
  diff: false

- name: Log in to PgBouncer with each new password
  ansible.builtin.command:
    argv: "{{ primacy_as_postgres_with_input.split() + ['python3', '-I', '-c', lookup('ansible.builtin.file', 'renew_keys.py')] }}"
    chdir: /
    stdin: "{{ request | to_json(vault_to_text=true) }}"
  vars:
    request:
      socket: /run/postgresql
      port: "{{ primacy_pgbouncer_port }}"
      database: "{{ primacy_databases[0].name }}"
      before: "{{ primacy_former_secrets.stdout }}"
      after: "{{ hostvars[primacy_first_host].primacy_catalog.stdout | default('') }}"
      roles: "{{ primacy_roles }}"
      # The pooler adapter must see each session, or `primacy check` asks for another login.
      seconds: 10
  no_log: true
  changed_when: true
  when: primacy_secrets is changed and not ansible_check_mode

- name: Make the directories of PgBouncer
  ansible.builtin.shell:
    cmd: >-
      install -d /etc/systemd/system/pgbouncer.service.d &&
      mkdir -p -m 755 /etc/pgbouncer/primacy && chown --no-dereference postgres /etc/pgbouncer/primacy
    creates: "{{ primacy_pgbouncer_databases }}"

# The RPM's unit has the user pgbouncer. The adapter can log in without a password only as PgBouncer's own user.
- name: Let PgBouncer run as postgres, open enough files, and start again after a crash
  ansible.builtin.copy:
    content: |
      [Service]
      User=postgres
      Group=postgres
      LimitNOFILE=65536
      Restart=on-failure
      # At a stop, all clients wait for the last open transaction.
      TimeoutStopSec=10
    dest: /etc/systemd/system/pgbouncer.service.d/primacy.conf
    mode: "0644"

- name: Read the databases of PgBouncer
  ansible.builtin.command:
    cmd: "{{ primacy_as_postgres }} cat {{ primacy_pgbouncer_databases }}"
  register: primacy_pooled
  changed_when: false
  failed_when: false
  check_mode: false

# The address in this file belongs to the adapter. Its directory belongs to postgres, so root must not write there.
- name: Write the databases of PgBouncer
  ansible.builtin.command:
    cmd: "{{ primacy_replace_as_postgres }} {{ primacy_pgbouncer_databases }}"
    creates: /never
    stdin_add_newline: false
    stdin: |
      {% for database in primacy_databases %}
      {{ database.name }} = {{ primacy_pooled.stdout | regex_search('host=[^ ]+ port=[0-9]+') or primary }} dbname={{ database.name }}
      {% endfor %}
  vars:
    node: "{{ hostvars[primacy_first_host].primacy_primary_host }}"
    primary: host={{ primacy_addresses[node] }} port={{ primacy_adopted_servers[node].port | default(5432) }}
  when: primacy_pooled.stdout | regex_findall('(?m)^([^ ]+) =') != primacy_databases | map(attribute='name')

- name: Read the databases of PgBouncer's readers
  ansible.builtin.command:
    cmd: "{{ primacy_as_postgres }} cat {{ primacy_pgbouncer_readers }}"
  register: primacy_pooled_readers
  changed_when: false
  failed_when: false
  check_mode: false

# A new line leads nowhere until the adapter has made it read-only.
- name: Write the databases of PgBouncer's readers
  ansible.builtin.command:
    cmd: "{{ primacy_replace_as_postgres }} {{ primacy_pgbouncer_readers }}"
    creates: /never
    stdin_add_newline: false
    stdin: |
      {% for name in primacy_read_databases %}
      {{ primacy_pooled_readers.stdout | regex_search('(?m)^%s_ro =.*' % name) or '%s_ro = host=/no-standby dbname=%s' % (name, name) }}
      {% endfor %}
  when: primacy_pooled_readers.rc != 0 or primacy_pooled_readers.stdout | regex_findall('(?m)^([^ ]+)_ro =') != primacy_read_databases

# Both, because the nodes change to your own certificates one after the other.
- name: Let PgBouncer trust your authority beside Primacy's
  ansible.builtin.shell:
    cmd: |
      both=$({{ primacy_as_postgres }} cat /etc/primacy/tls/roots.pem {{ primacy_postgres_tls.ca_file | quote }}) || exit
      [ "$both" = "$(cat {{ primacy_postgres_ca }})" ] || { umask 022 && echo "$both" >{{ primacy_postgres_ca }} && echo written; }
  register: primacy_trusted
  changed_when: primacy_trusted.stdout | default('') != ''
  when: "'ca_file' in primacy_postgres_tls"

# With an unknown user, PgBouncer reads the file and then refuses to run. It has no other way to check a file.
# As root, it would open any logfile that the included file of postgres names.
- name: Write the configuration of PgBouncer
  ansible.builtin.template:
    src: pgbouncer.ini.j2
    dest: /etc/pgbouncer/pgbouncer.ini
    owner: postgres
    mode: "0640"
    validate: >-
      sh -c '! {{ primacy_as_postgres_with_input }} timeout 10 {{ primacy_system.pgbouncer }} --user no-such-user /dev/stdin <%s 2>&1
      | grep -v no-such-user | grep -E "ERROR|FATAL"'
