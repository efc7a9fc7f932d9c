---
- name: Take a cluster to a new major version of PostgreSQL
  hosts: primacy_nodes
  gather_facts: false
  become: true
  any_errors_fatal: true
  strategy: linear # each step must have ended on all hosts before the next one begins
  vars:
    ansible_no_target_syslog: true # the host's file may contain passwords
  tasks:
    - name: Trust no host
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: refuse_facts

    - name: Find the primary
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: status
      vars:
        primacy_awaited: the managers
      run_once: true

    - name: Upgrade
      ansible.builtin.import_role:
        name: primacy.postgresql.major_upgrade
