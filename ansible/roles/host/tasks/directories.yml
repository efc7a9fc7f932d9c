---
- name: Make sure that only root can change the directories to which root writes
  primacy.postgresql.require_root_directories:
    directories: "{{ primacy_root_directories + ['/etc/'] | product(primacy_poolers) | map('join') }}"
