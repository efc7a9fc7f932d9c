---
primacy_roles: []
primacy_databases: []
