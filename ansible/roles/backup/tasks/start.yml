---
- name: Set up the timers
  primacy.postgresql.backup_timers:
    cluster: "{{ primacy_cluster }}"
    jobs: "{{ primacy_backup_jobs }}"
    scripts:
      is_primary.py: "{{ lookup('ansible.builtin.file', 'is_primary.py') }}"
      checkpoint.sql: "{{ lookup('ansible.builtin.file', 'checkpoint.sql') }}"
      check-backups: "{{ lookup('ansible.builtin.file', 'check_backups.py') }}"

- name: Begin the backups
  when: inventory_hostname == primacy_first_host and not ansible_check_mode and not primacy_is_standby_cluster
  block:
    - name: Take the first backup
      primacy.postgresql.take_first_backup:
        cluster: "{{ primacy_cluster }}"
        psql: "{{ primacy_backup_psql }}"
        seconds: "{{ primacy_wait_timeout }}"
      register: primacy_first_backup
      delegate_to: "{{ primacy_primary_host | default(inventory_hostname) }}"
      when: primacy_repository.backups == 0 and primacy_nodes_back_up

    - name: Remember what to say about backups
      ansible.builtin.set_fact:
        primacy_backup_advice: >-
          {% if primacy_first_backup.is_running | default(false) -%}
          warning  The first backup is still running. On {{ primacy_primary_host }}, see: journalctl -fu primacy-backup-full
          {% elif primacy_repository.backups == 0 and not primacy_nodes_back_up -%}
          warning  There is no backup yet. Schedule this on the repository host: {{ primacy_pgbackrest_command }} backup
          {% else -%}
          To try a restore of the newest backup: primacy backup verify {{ primacy_cluster }}
          {% endif %}
