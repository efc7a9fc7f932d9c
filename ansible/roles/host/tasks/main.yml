---
# One question instead of many, because each task on a host takes about a second.
- name: Check the address, the certificates and the binaries of the host
  ansible.builtin.shell:
    cmd: >-
      getent ahosts {{ primacy_address | quote }};
      ls /etc/primacy/tls/roots.pem /usr/bin/primacy /usr/bin/arping /etc/postgresql-common/createcluster.d/primacy.conf
      {{ primacy_bin_dir | quote }}/postgres /usr/lib/postgresql/*/bin/psql /usr/bin/pg_lsclusters /usr/bin/{{ primacy_system.manager }}
      {{ primacy_system.pgbouncer }} /usr/sbin/haproxy /etc/primacy/operator/roots.pem /usr/bin/pgbackrest /etc/primacy/is_primary.py
      /etc/sysctl.d/50-primacy.conf;
      systemctl is-active --quiet firewalld && echo 'has firewalld';
      getsebool haproxy_connect_any;
      {% if primacy_is_node %}
      {{ primacy_as_postgres }} {{ primacy_bin_dir | quote }}/postgres --version;
      ls /var/lib/primacy/major-upgrade/progress.json;
      for data in "$(sed -n 's/^    data_dir: //p' /etc/primacy/primacy.yaml)" {{ primacy_data_dir | quote }}; do
      {{ primacy_as_postgres }} grep -svx {{ primacy_postgresql_version }} "$data/PG_VERSION" | sed "s|^|version $data has data of PostgreSQL |";
      done;
      {{ primacy_as_postgres }} pg_lsclusters --no-header | while read -r version name port state owner directory log; do
      [ "$port" = {{ primacy_port }} ] && [ "$(realpath -m "$directory")" != "$(realpath -m {{ primacy_data_dir | quote }})" ] &&
      { [ "${state%%,*}" = online ] || {{ primacy_as_postgres }} grep -qs ^auto "/etc/postgresql/$version/$name/start.conf"; } &&
      echo "debian $version $name";
      done;
      for unit in $(ls /etc/systemd/system/multi-user.target.wants | grep -E '^postgresql-[0-9]+.service$'); do
      data=$(systemctl show --property=Environment $unit | sed -n 's/.*PGDATA=\([^ ]*\).*/\1/p');
      port=$({{ primacy_as_postgres }} sed -n 's/^ *port *= *\([0-9]*\).*/\1/p' "$data/postgresql.conf" | tail -n 1);
      [ "${port:-5432}" = {{ primacy_port }} ] && echo "enabled $unit";
      done;
      grep -qsE ":$(printf %04X {{ primacy_port }}) 0+:0000 0A" /proc/net/tcp /proc/net/tcp6 &&
      [ ! -e {{ primacy_data_dir | quote }}/postmaster.pid ] && echo 'port taken';
      [ -e {{ primacy_data_dir | quote }}/PG_VERSION ] && echo 'has data';
      data=$(sed -n 's/^    data_dir: //p' /etc/primacy/primacy.yaml) && echo 'has host file';
      [ -e "$data/postmaster.pid" ] && [ ! "$data" -ef {{ primacy_data_dir | quote }} ] && echo "runs in $data";
      {% endif %}
      {% if primacy_has_backups %}
      ls /etc/pgbackrest/pgbackrest.conf | sed 's/^/own /';
      grep -qs 'Written by Ansible for Primacy' /etc/pgbackrest.conf ||
      grep -lsvE '^(#.*|.global.|repo1-path=/var/lib/pgbackrest|)$' /etc/pgbackrest.conf | sed 's/^/own /';
      {% endif %}
      for unit in primacy-manager primacy-agent {{ primacy_virtual_ip_units | join(' ') }}; do
      systemctl is-active --quiet $unit && systemctl is-enabled --quiet $unit && echo "started $unit";
      done;
      for file in /etc/primacy/tls/*.pem /etc/primacy/operator/operator-*.pem; do
      [ -f "$file" ] && echo "$(stat -c '%n %U %a' "$file") $(sha256sum <"$file" | cut -c -64)";
      done;
      for program in {{ primacy_poolers | join(' ') }}; do
      grep -qs 'Written by Ansible for Primacy' /etc/$program/$program.ini /etc/$program/$program.cfg ||
      {{ primacy_system.verify }} $program | sed -nE 's#^..5.* (/etc/.*(pgbouncer.ini|userlist.txt|haproxy.cfg))$#edited \1#p';
      done; true
    chdir: /
  register: primacy_found
  changed_when: false
  check_mode: false

- name: Refuse an untested PostgreSQL
  ansible.builtin.fail:
    msg: >-
      This node {{ 'has' if primacy_is_adopting else 'would run' }} PostgreSQL {{ untested | first }}, but {{ primacy_tested_text }}.
      {{ 'Set primacy_postgresql_version, and any bin_dir, to one of these.' if not primacy_is_adopting
      else 'Upgrade that database first.' if untested | first < primacy_tested.oldest else 'Use a release of Primacy that is tested with it.' }}
      Nothing was changed.
  vars:
    untested: "{{ ([primacy_postgresql_version] + primacy_found.stdout | regex_findall('(?m)^postgres .PostgreSQL. ([0-9]+)'))
      | map('regex_replace', '[^0-9].*', '') | map('int') | reject('in', primacy_tested_versions) | list }}"
  when: primacy_is_node and untested | length > 0

- name: Refuse what would break the cluster
  ansible.builtin.fail:
    msg: "{{ item.message }} Nothing was changed."
  when: item.wrong
  loop:
    - wrong: "{{ '/usr/bin/' ~ primacy_system.manager not in primacy_found.stdout_lines }}"
      message: This host has no {{ primacy_system.manager }}. Set primacy_package to the .deb for Debian, and to the .rpm for Rocky or RHEL.
    - wrong: "{{ groups['primacy_managers'] | length is even }}"
      message: The group primacy_managers needs an odd number of hosts. Add or remove one.
    - wrong: "{{ (primacy_is_manager or primacy_is_node) and primacy_found.stdout is match('127[.]') }}"
      message: "{{ primacy_address }} is a loopback address on its own host. Write its real address into /etc/hosts there."
    - wrong: "{{ 'roots.pem' in primacy_found.stdout and (primacy_certificates ~ '/roots.pem') is not ansible.builtin.exists }}"
      message: This host has certificates, and new ones would lock the others out. Restore {{ primacy_certificates }}.
    - wrong: "{{ 'major-upgrade/progress.json' in primacy_found.stdout }}"
      message: A major upgrade has not ended. Run the playbook major_upgrade again.
    - wrong: "{{ primacy_found.stdout is search('(?m)^version ') }}"
      message: >-
        {{ primacy_found.stdout | regex_findall('(?m)^version (.*)') | first | default('') }}, but primacy_postgresql_version is
        {{ primacy_postgresql_version }}. Correct that and primacy_data_dir. Only the playbook major_upgrade changes the version.
    - wrong: "{{ 'edited ' in primacy_found.stdout }}"
      message: >-
        The playbook would overwrite your own {{ primacy_found.stdout | regex_findall('edited (.*)') | join(' and ') }}.
        Move that away, or take this host out of the pooler's group.
    - wrong: "{{ primacy_found.stdout is search('(?m)^own ') }}"
      message: >-
        This host has your own {{ primacy_found.stdout | regex_findall('(?m)^own (.*)') | join(' and ') }}.
        Copy its options into primacy_pgbackrest, and move it away.
    - wrong: "{{ 'has data' in primacy_found.stdout_lines and 'has host file' not in primacy_found.stdout_lines and not primacy_is_adopting }}"
      message: "{{ primacy_data_dir }} has a database that Primacy has not made. To take it over, use the playbook adopt."
    - wrong: "{{ 'runs in ' in primacy_found.stdout }}"
      message: >-
        The server of this node {{ primacy_found.stdout | regex_search('runs in .*') }}, but primacy_data_dir is {{ primacy_data_dir }}.
        Correct that. If the server was adopted, the playbook adopt reads its paths again.
    - wrong: "{{ debian != '' and 'runs in ' not in primacy_found.stdout }}"
      message: >-
        Debian's own PostgreSQL cluster `{{ debian }}` holds port {{ primacy_port }}, or takes it when the host starts. Primacy needs that port.
        If it has your data, use the playbook adopt.
        Otherwise stop it with `pg_ctlcluster {{ debian }} stop`, and write `disabled` into /etc/postgresql/{{ debian | replace(' ', '/') }}/start.conf.
    - wrong: "{{ unit != '' and not primacy_adopted_server and 'has host file' not in primacy_found.stdout_lines }}"
      message: >-
        {{ unit }} takes port {{ primacy_port }} when the host starts. Primacy needs that port.
        If that server has your data, use the playbook adopt. Otherwise run `systemctl disable --now {{ unit }}`.
    - wrong: "{{ not debian and 'runs in ' not in primacy_found.stdout and 'port taken' in primacy_found.stdout_lines and '*' in primacy_listen }}"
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
    debian: "{{ primacy_found.stdout | regex_findall('(?m)^debian (.*)') | first | default('') }}"
    unit: "{{ primacy_found.stdout | regex_findall('(?m)^enabled (.*)') | first | default('') }}"

# Only the operator knows which networks may connect.
- name: Say which ports the firewall must admit
  ansible.builtin.debug:
    msg: >-
      firewalld runs here, and the playbook does not change it. If it blocks Primacy, the playbook will wait and then fail. To admit your network:
      firewall-cmd --permanent --zone=internal --add-source=NETWORK &&
      firewall-cmd --permanent --zone=internal --add-port={7400-7402,8008-8009,{{ primacy_port }},6432,5000-5001}/tcp && firewall-cmd --reload
  when: "'has firewalld' in primacy_found.stdout_lines and '/usr/bin/primacy' not in primacy_found.stdout_lines"

- name: Make the directory of Debian's settings for PostgreSQL
  ansible.builtin.file:
    path: /etc/postgresql-common/createcluster.d
    state: directory
    mode: "0755"
  when:
    - primacy_is_node and not primacy_uses_rpm and 'primacy.conf' not in primacy_found.stdout
    - not (primacy_adopted_server and 'has data' in primacy_found.stdout_lines)

- name: Keep Debian from creating a database cluster of its own
  ansible.builtin.copy:
    dest: /etc/postgresql-common/createcluster.d/primacy.conf
    content: "create_main_cluster = false\n"
    mode: "0644"
  when:
    - primacy_is_node and not primacy_uses_rpm and 'primacy.conf' not in primacy_found.stdout
    - not (primacy_adopted_server and 'has data' in primacy_found.stdout_lines)

# Unlike tcp_user_timeout in PostgreSQL or a pooler, this spares a client that only reads slowly.
- name: Let the kernel give up on a dead peer after 25 s instead of 15 minutes
  when: (primacy_is_node or primacy_poolers | length > 0) and 'sysctl.d' not in primacy_found.stdout
  block:
    - name: Create the directory for the kernel's settings
      ansible.builtin.file:
        path: /etc/sysctl.d
        state: directory
        mode: "0755"

    - name: Limit the kernel's retransmissions from the next boot on
      ansible.builtin.copy:
        content: "net.ipv4.tcp_retries2 = 6\n"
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
  when: primacy_is_node and not primacy_is_adopting and primacy_bin_dir ~ '/postgres' not in primacy_found.stdout_lines

- name: Install the programs for the virtual IP address
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: "{{ primacy_system.virtual_ip_packages }}"
    update_cache: true
  when: primacy_virtual_ip_units | length > 0 and 'arping' not in primacy_found.stdout

# The adapters need the user postgres, its directory for sockets, and psql.
- name: Install the poolers
  ansible.builtin.package:
    use: "{{ primacy_system.manager }}"
    name: "{{ missing }}"
    update_cache: true
  vars:
    missing: "{{ primacy_poolers | reject('in', primacy_found.stdout_lines | map('basename'))
      + ([] if primacy_is_node or ('bin/psql' in primacy_found.stdout and 'pg_lsclusters' in primacy_found.stdout)
      or (primacy_uses_rpm and primacy_bin_dir ~ '/postgres' in primacy_found.stdout_lines)
      else primacy_system.adapter_packages | map('replace', 'VERSION', primacy_postgresql_version)) }}"
  when: primacy_poolers | length > 0 and missing | length > 0

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ primacy_package }}"
    dest: "{{ primacy_system.package }}"
    mode: "0644"
  when: "'/usr/bin/primacy' not in primacy_found.stdout"

- name: Install the package
  ansible.builtin.command:
    cmd: "{{ primacy_system.install }} {{ primacy_system.package }}"
    creates: /usr/bin/primacy
  when: "'/usr/bin/primacy' not in primacy_found.stdout"

- name: Prepare the watchdog and the fence commands
  ansible.builtin.include_tasks: fences.yml
  when: (primacy_is_node and primacy_watchdog | length > 0) or (primacy_is_manager and primacy_fenced_hosts | length > 0)

- name: Write the configuration
  ansible.builtin.template:
    src: primacy.yaml.j2
    dest: /etc/primacy/primacy.yaml
    mode: "0644"
    # The check runs the postgres of bin_dir. The user postgres cannot enter the directory of the new file.
    validate: >-
      sh -c 'cd / && PRIMACY_CACHE=off {{ primacy_as_postgres_with_input if primacy_is_node else '' }}
      /usr/bin/primacy check-config --config /dev/stdin <%s'
  register: primacy_host_file
  when: primacy_is_manager or primacy_is_node
