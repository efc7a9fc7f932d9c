---
primacy_pgbouncer_settings: {}
primacy_readers: {}
