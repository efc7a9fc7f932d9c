---
argument_specs:
  main:
    short_description: Starts the manager of the host, and adds it to the group.
    options: {}
