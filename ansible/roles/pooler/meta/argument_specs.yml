---
argument_specs:
  main:
    short_description: Sets up PgBouncer on the hosts of the group primacy_pgbouncer, and HAProxy on those of primacy_haproxy, with their adapters.
    options:
      primacy_pgbouncer_settings:
        description: Settings of the section [pgbouncer], such as default_pool_size. They override those of the playbook.
        type: dict
        default: {}
