# Copy this file beside the release's files, and change the names.
all:
  vars:
    ansible_user: root
    ansible_pipelining: true # faster
    ansible_python_interpreter: /usr/bin/python3
    primacy_package: "{{ inventory_dir }}/primacy_0.1.0_amd64.deb" # for Rocky or RHEL: primacy-0.1.0-1.x86_64.rpm
    primacy_cluster: orders
    primacy_postgresql_version: 17 # for Debian 12: 15
    primacy_configuration:
      failover:
        delay: 5s # how long a silent primary is waited for; on physical hosts: 1200ms
      parameters:
        shared_buffers: 256MB
    primacy_roles:
      - name: app
        # Makes the file app.password with a random password. A value from Ansible Vault works too.
        password: "{{ lookup('password', inventory_dir ~ '/app.password chars=ascii_letters,digits') }}"
    primacy_databases:
      - name: shop
        owner: app
    # For backups, name a repository that all nodes reach, such as a network file system.
    # primacy_pgbackrest:
    #   repo1-path: /srv/backups

# The hosts that decide about failovers: three or five. They can be other hosts than the nodes.
primacy_managers:
  hosts:
    pg1:
    pg2:
    pg3:

# The hosts with a PostgreSQL server.
primacy_nodes:
  hosts:
    pg1:
    pg2:
    pg3:

# Optional: the hosts with PgBouncer, and those with HAProxy. They can be other hosts than the nodes.
# One kind is enough. Give it two hosts, so that clients can go on when one is lost.
primacy_pgbouncer:
  hosts:
    pg1:
    pg2:

primacy_haproxy:
  hosts:
    pg2:
    pg3:
