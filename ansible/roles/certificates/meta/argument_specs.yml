---
argument_specs:
  main:
    short_description: Makes the certificates on your machine, renews them in time, and copies them to the host.
    options:
      primacy_certificate_days:
        description: How long a new certificate is valid.
        type: int
        default: 365
      primacy_certificate_renewal_days:
        description: A certificate is renewed if it is valid for fewer days than this.
        type: int
        default: 60
      primacy_operator:
        description: Your name in the certificate with which you send requests to the managers.
        type: str
        default: the name in your certificate, or else your user name
      primacy_certificate_names:
        description: More names and addresses by which clients reach PostgreSQL or PgBouncer on this host, for sslmode=verify-full.
        type: list
        elements: str
        default: []
      primacy_root_is_operator:
        description: Whether root on a node gets an operator's certificate. It is limited to the node's cluster, unless the host also has a manager.
        type: bool
        default: true
