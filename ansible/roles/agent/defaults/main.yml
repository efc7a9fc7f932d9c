---
primacy_configuration: {}
primacy_overwrite_configuration: false
