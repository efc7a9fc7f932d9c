---
primacy_pgbouncer_settings: {}
