---
- name: Set up the timers # noqa: command-instead-of-shell
  ansible.builtin.shell:
    cmd: "{{ lookup('ansible.builtin.template', 'timers.sh.j2') }}"
  register: primacy_timers
  changed_when: primacy_timers.stdout != ''
  check_mode: false

- name: Begin the backups
  when: inventory_hostname == primacy_first_host and not ansible_check_mode and not primacy_is_standby_cluster
  block:
    # In its unit, the backup outlasts the playbook. A second start joins the one that runs.
    - name: Take the first backup # noqa: risky-shell-pipe
      ansible.builtin.shell:
        cmd: |
          if [ "$({{ primacy_as_postgres }} {{ primacy_backup_psql }} -c 'show archive_mode')" = off ]; then
            echo 'There is no backup yet, because archive_mode needs a restart of PostgreSQL, which includes a switchover.'
            echo 'Run `primacy restart {{ primacy_cluster }} --rolling`, and then the playbook again.'
            exit 1
          fi
          begun=$(date +%s)
          timeout {{ primacy_wait_timeout | int }} systemctl start primacy-backup-full
          [ $? != 124 ] || exit 124
          {{ primacy_as_postgres }} {{ primacy_pgbackrest_command }} info | grep -q 'full backup:' && exit
          echo 'The first backup has failed. Remove the cause, and run the playbook again. The log says:'
          journalctl --unit primacy-backup-full --since @$begun --output cat --lines 12
          exit 1
        chdir: /
      register: primacy_first_backup
      changed_when: primacy_first_backup.rc != 1
      failed_when: false
      delegate_to: "{{ primacy_primary_host | default(inventory_hostname) }}"
      when: primacy_repository.backups == 0 and primacy_nodes_back_up

    - name: Say why there is no backup
      ansible.builtin.fail:
        msg: "{{ primacy_first_backup.stdout_lines + primacy_first_backup.stderr_lines }}"
      when: primacy_first_backup.rc | default(0) not in [0, 124]

    - name: Remember what to say about backups
      ansible.builtin.set_fact:
        primacy_backup_advice: >-
          {% if primacy_first_backup.rc | default(0) == 124 -%}
          warning  The first backup is still running. On {{ primacy_primary_host }}, see: journalctl -fu primacy-backup-full
          {% elif primacy_repository.backups == 0 and not primacy_nodes_back_up -%}
          warning  There is no backup yet. Schedule this on the repository host: {{ primacy_pgbackrest_command }} backup
          {% else -%}
          To try a restore of the newest backup: primacy backup verify {{ primacy_cluster }}
          {% endif %}
