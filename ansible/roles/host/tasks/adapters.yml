---
- name: Wait until the adapters of this host are connected
  ansible.builtin.import_tasks: status.yml
  vars:
    primacy_awaited: the adapters
    primacy_conditions: "{{ ['--cluster', primacy_cluster, '--pooler']
      + primacy_poolers | map('extract', {'pgbouncer': 'PgBouncer', 'haproxy': 'HAProxy'})
      | product([primacy_newer.hostname]) | map('join', ' on ') }}"
  when: primacy_poolers | length > 0 and not ansible_check_mode
