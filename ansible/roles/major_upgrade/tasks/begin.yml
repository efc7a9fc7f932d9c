---
- name: Refuse an untested PostgreSQL
  ansible.builtin.fail:
    msg: >-
      This node would run PostgreSQL {{ primacy_postgresql_version }}, but {{ primacy_tested_text }}.
      Set primacy_postgresql_version to one of these. Nothing was changed.
  when: primacy_postgresql_version | int not in primacy_tested_versions

- name: Refuse to clone a server that is not a standby
  ansible.builtin.fail:
    msg: "-e clone takes only standbys: {{ primacy_standbys | join(',') }}. Nothing was changed."
  when: primacy_clones is not subset(primacy_standbys)
  run_once: true

- name: Ask whether the cluster is healthy
  ansible.builtin.command:
    cmd: "{{ primacy_command }} check --quiet --wait 30 --allow-pending-restart --allow client_certificate_expires,logical_slot_lost {{ primacy_cluster }}"
  environment: "{{ primacy_environment }}"
  register: primacy_health
  changed_when: false
  failed_when: false
  check_mode: false
  run_once: true
  delegate_to: localhost
  become: false

- name: Refuse a cluster with a problem
  ansible.builtin.fail:
    msg: "{{ primacy_health.stdout_lines + primacy_health.stderr_lines
      + ['An upgrade needs a healthy cluster that Primacy manages. Nothing was changed. See: primacy check ' ~ primacy_cluster] }}"
  when: primacy_health.rc != 0 or primacy_status_of_cluster.phase != 'PHASE_STEADY'
  run_once: true

- name: Check each host, while the old cluster runs
  primacy.postgresql.major_upgrade_step:
    step: check
    given:
      old_file: "{{ primacy_look.host_file | from_yaml }}"
      new_file: "{{ primacy_new_text | from_yaml }}"
      new_text: "{{ primacy_new_text }}"
      is_primary: "{{ primacy_is_old_primary }}"
      is_cloned: "{{ inventory_hostname in primacy_clones }}"
      most_kept: "{{ primacy_standbys | difference(primacy_clones) | length if primacy_standbys else '' }}"
      accept: "{{ (accept | default('')).split(',') | select }}"
      oldest_pgbackrest: "{{ primacy_oldest_pgbackrest }}"
  register: primacy_checked
  ignore_errors: true
  ignore_unreachable: true

- name: Say what follows
  ansible.builtin.debug:
    msg: "{{ lines + primacy_report }}"
  vars:
    primacy_reporting_step: primacy_checked
    lines:
      - All checks have passed. Reads and writes stop while pg_upgrade runs on {{ primacy_old_primary }}.
      - The point of no return is just before PostgreSQL {{ primacy_postgresql_version }} starts there. Until then, a failure brings the old cluster back.
      - A converted standby is no way back after that. To keep the old data of one, add -e clone=HOST.
      - If the playbook is interrupted, run it again.
  when: not primacy_problems
  run_once: true

# A standby may take 160 s to catch up and stop.
- name: Limit how long clients wait for a step of a standby
  ansible.builtin.set_fact:
    primacy_standby_timeout: "{{ 180 + 2 * hostvars[primacy_old_primary].primacy_checked.wait | default(0) | int }}"
  run_once: true

# One at a time, so that commits still find a standby with a free disk. A standby can only follow a checkpoint of the primary.
- name: Write the changed pages, while clients work (under heavy writes, this takes minutes)
  primacy.postgresql.major_upgrade_step:
    step: flush
  delegate_to: "{{ item }}"
  loop: "{{ [primacy_old_primary] + primacy_standbys + [primacy_old_primary] }}"
  register: primacy_flushed
  ignore_errors: true
  ignore_unreachable: true
  when: not ansible_check_mode and not primacy_problems
  run_once: true

- name: Release the cluster
  ansible.builtin.command:
    cmd: "{{ primacy_command }} release {{ primacy_cluster }} --yes"
    creates: /never
  environment: "{{ primacy_environment }}"
  register: primacy_released
  ignore_errors: true
  when: not ansible_check_mode and not primacy_problems
  run_once: true
  delegate_to: localhost
  become: false

- name: Prepare the shutdown
  primacy.postgresql.major_upgrade_step:
    step: prepare
    given:
      direct_standbys: "{{ primacy_standbys | length - primacy_status_of_cluster.nodes | map(attribute='upstream', default='') | select | list | length }}"
  register: primacy_prepared
  ignore_errors: true
  ignore_unreachable: true
  when: not ansible_check_mode and not primacy_problems

# Writes wait for each task from here to resume.yml. So the primary and the standbys share a task wherever their order is free.
- name: Let PgBouncer hold its clients
  primacy.postgresql.major_upgrade_pgbouncer:
    paused: true
    seconds: "{{ 2 * primacy_standby_timeout | int }}" # also enough to go back
  delegate_to: "{{ item }}"
  loop: "{{ primacy_own_pgbouncers }}"
  register: primacy_held
  ignore_errors: true
  ignore_unreachable: true
  when: not ansible_check_mode and not primacy_problems

- name: Stop the old primary
  primacy.postgresql.major_upgrade_step:
    step: stop
  register: primacy_stopped
  ignore_errors: true
  ignore_unreachable: true
  when: not ansible_check_mode and primacy_is_old_primary and not primacy_problems

- name: Run pg_upgrade, and stop the standbys at the shutdown checkpoint
  primacy.postgresql.major_upgrade_step:
    step: "{{ 'convert' if primacy_is_old_primary else 'stop_standby' }}"
    given:
      end: "{{ ends | first }}"
  vars:
    ends: "{{ ansible_play_hosts_all | map('extract', hostvars, 'primacy_stopped') | selectattr('end', 'defined') | map(attribute='end') }}"
  timeout: "{{ 0 if primacy_is_old_primary else primacy_standby_timeout }}"
  register: primacy_converted
  ignore_errors: true
  ignore_unreachable: true
  when: ends | length > 0

- name: Choose the standbys that are kept, and link their tables into the new catalogs
  primacy.postgresql.major_upgrade_step:
    step: "{{ 'choose' if primacy_is_old_primary else 'link' }}"
    given: "{{ {'stopped': primacy_stopped_standbys} | combine({} if primacy_is_old_primary else {'host': inventory_hostname}) }}"
  timeout: "{{ 0 if primacy_is_old_primary else primacy_standby_timeout }}"
  register: primacy_linked
  ignore_errors: true
  ignore_unreachable: true
  when:
    - not ansible_check_mode and not primacy_problems
    - primacy_is_old_primary or hostvars[primacy_old_primary].primacy_converted.has_packed and not primacy_converted.standby.why_cloned
