---
argument_specs:
  main:
    short_description: Installs PostgreSQL and Primacy, and writes the configuration of the host.
    options:
      primacy_package:
        description: The package of Primacy on your machine. With an RPM, the roles use dnf and the paths of PostgreSQL's own RPMs.
        type: path
        required: true
      primacy_cluster:
        description: The name of the cluster. A host that runs only a manager needs none.
        type: str
      primacy_name:
        description: The name of this host's manager and node.
        type: str
        default: the first part of the name in the inventory
      primacy_address:
        description: The name or address by which the other hosts and your machine reach this host.
        type: str
        default: the name in the inventory
      primacy_postgresql_version:
        description: The major version of PostgreSQL. It must be in the package sources of the host; Debian 12 has 15. An adopted cluster has its own default.
        type: int
        default: 17
      primacy_data_dir:
        description: PostgreSQL's data directory.
        type: path
        default: that of the adopted server, or /var/lib/postgresql/CLUSTER, or with an RPM /var/lib/pgsql/CLUSTER
      primacy_scratch_dir:
        description: A directory of the user postgres, in which `primacy backup verify` restores its copy.
        type: str
        default: on the disk of the data directory
      primacy_parameters:
        description: Parameters of PostgreSQL for this host. They override those of primacy_configuration.
        type: dict
        default: {}
      primacy_tags:
        description: Properties of the node, such as its zone or its upstream. The zone is also that of a manager on this host.
        type: dict
        default: {}
      primacy_postgres:
        description: Any other keys of `agent.postgres` in docs/reference/configuration.md, such as wal_dir or this host's own hba.
        type: dict
        default: {}
      primacy_certificates:
        description: The directory on your machine with the certificate authority, all certificates and the password for replication.
        type: path
        default: primacy-tls beside the inventory
      primacy_command:
        description: The program primacy on your machine.
        type: str
        default: primacy
      primacy_wait_timeout:
        description: How many seconds to wait until there is no problem. They count from the last progress of a node, such as that of a replay or a clone.
        type: int
        default: 600
      primacy_plain_health:
        description: >-
          Whether port 8008 answers the health checks of load balancers without TLS. The metrics are then on port 8009.
          The hosts of primacy_haproxy do not need it. If you change it, they reach no node until the playbook has ended.
        type: bool
        default: false
      primacy_virtual_ip:
        description: >-
          An unused IPv4 address in the subnet of the nodes, which the primary's host holds. Before you change or remove it, run
          `systemctl disable --now primacy-virtual-ip@ADDRESS` on each node.
        type: str
        default: ""
      primacy_listen:
        description: The addresses on which PostgreSQL listens, without the port. With all, a virtual IP address can be added without a restart.
        type: list
        elements: str
        default: ["*"]
      primacy_postgres_tls:
        description: >-
          Your own certificate for PostgreSQL, as cert_file, key_file and ca_file. You put these files on the nodes, and ca_file also on the
          hosts of PgBouncer. On a running cluster, first run the playbook with ca_file alone.
          See `agent.postgres.tls` in docs/reference/configuration.md.
        type: dict
        default: {}
      primacy_log:
        description: The level and the format of the log, as `log` in docs/reference/configuration.md.
        type: dict
        default: {}
      primacy_raft:
        description: The time limits of the managers, as `manager.raft` in docs/reference/configuration.md.
        type: dict
        default: {}
      primacy_watchdog:
        description: The watchdog that backs this node's lease, as `agent.watchdog`. The user postgres gets its `device`.
        type: dict
        default: {}
      primacy_fence:
        description: How the managers switch this node's host off, with `program`, `options`, `secrets` and `timeout`.
        type: dict
        default: {}
      primacy_on_role_change:
        description: The command that the agent runs after a change of role, and its timeout, as `agent.on_role_change`.
        type: dict
        default: {}
