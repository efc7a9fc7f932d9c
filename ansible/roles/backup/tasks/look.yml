---
- name: Look into the repository
  ansible.builtin.command:
    argv: "{{ primacy_as_postgres_with_input.split() + ['python3', '-I', '-c', lookup('ansible.builtin.file', 'repository.py')] }}"
    chdir: /
    stdin: "{{ request | to_json }}"
  vars:
    request:
      configuration: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
      stanza: "{{ primacy_cluster }}"
      postgresql: "{{ primacy_postgresql_version }}"
      oldest: "{{ primacy_oldest_pgbackrest }}"
      schedules: "{{ primacy_backup_schedule.values() | list }}"
      # Once this run has created the stanza, a node without data is only waiting for its clone.
      new_cluster: "{{ not (primacy_status_of_cluster or primacy_is_standby_cluster or primacy_stanza_expected | default(false)) }}"
  register: primacy_repository_answer
  no_log: true
  changed_when: false
  failed_when: false
  check_mode: false

# The task above shows nothing, because it handles secrets.
- name: Say why backups cannot work
  ansible.builtin.fail:
    msg: "{{ primacy_repository_answer.stderr | default('', true) or unshared }} Then run the playbook again."
  vars:
    seeing: "{{ primacy_hosts_with_stanza or (['the primary'] if primacy_stanza_expected | default(false) else []) }}"
    unshared: >-
      The repository is not shared: the stanza {{ primacy_cluster }} is visible on {{ seeing | join(' and ') }}, but not on {{ inventory_hostname }}.
      After a failover, WAL would be missing in the archive. Mount the same network file system on all nodes, or use S3 or a repository host.
  when: primacy_repository_answer.rc != 0 or (not primacy_repository.stanza and seeing | length > 0)
