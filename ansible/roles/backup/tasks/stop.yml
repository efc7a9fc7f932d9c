---
- name: Remove the timers of the backups
  primacy.postgresql.backup_timers:
    jobs: []
