---
# A failure here must not keep the cluster from its adoption.
- name: Let the clients of PgBouncer go on
  primacy.postgresql.major_upgrade_pgbouncer:
    paused: false
  delegate_to: "{{ item }}"
  loop: "{{ primacy_own_pgbouncers }}"
  timeout: 60
  register: primacy_resumed
  ignore_errors: true
  ignore_unreachable: true
  when: primacy_earlier_run != 'none' or primacy_held is not skipped
