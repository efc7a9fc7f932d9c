---
argument_specs:
  main:
    short_description: Sets up PgBouncer on the hosts of the group primacy_pgbouncer, and HAProxy on those of primacy_haproxy, with their adapters.
    options:
      primacy_pgbouncer_settings:
        description: Settings of the section [pgbouncer], such as default_pool_size. They override those of the playbook.
        type: dict
        default: {}
      primacy_readers:
        description: Which servers the poolers' entries for readers may use.
        type: dict
        default: {}
        options:
          max_lag:
            description: Readers leave a standby that has more WAL to replay, such as 16MB. By default, there is no limit.
            type: str
          fall_back:
            description: Whether readers use the primary while no standby qualifies. By default, they are refused.
            type: bool
