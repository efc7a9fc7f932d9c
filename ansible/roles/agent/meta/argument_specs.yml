---
argument_specs:
  main:
    short_description: Creates the cluster, and starts the agent of the host, which runs PostgreSQL.
    options:
      primacy_cluster:
        description: The name of the cluster.
        type: str
        required: true
      primacy_configuration:
        description: The configuration of the cluster, as `primacy config show` prints it, without `version`.
        type: dict
        default: {}
      primacy_overwrite_configuration:
        description: Whether primacy_configuration also replaces changes that were made with `primacy config`.
        type: bool
        default: false
