---
argument_specs:
  main:
    short_description: Creates the roles and databases of the applications, on the primary. It drops and revokes nothing.
    options:
      primacy_roles:
        description: >-
          Roles of PostgreSQL. Each has a name, and may have a password (or its SCRAM secret), member_of (a list of roles), and true or false for
          login, createdb, createrole, replication and superuser.
          Its settings are a map, such as of work_mem to 64MB, in which null removes a setting. A new role may log in. What you leave out stays as it is.
        type: list
        default: []
      primacy_databases:
        description: Databases. Each has a name, and may have an owner and a list of extensions.
        type: list
        default: []
