---
- name: Ask whether the cluster is healthy
  ansible.builtin.command:
    cmd: "{{ primacy_command }} check --quiet --wait 30 --allow-pending-restart {{ primacy_cluster }}"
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
      is_primary: "{{ inventory_hostname == primacy_old_primary }}"
      accept: "{{ (accept | default('')).split(',') | select }}"
      oldest_pgbackrest: "{{ primacy_oldest_pgbackrest }}"
  register: primacy_checked
  ignore_errors: true
  ignore_unreachable: true

- name: Say what follows
  ansible.builtin.debug:
    msg:
      - All checks have passed. Reads and writes stop while pg_upgrade runs on {{ primacy_old_primary }}.
      - The last way back is just before PostgreSQL {{ primacy_postgresql_version }} starts there. Until then, a failure brings the old cluster back.
      - >-
        After that there is no standby and no failover until {{ primacy_checked.megabytes }} MB are cloned:
        about {{ (primacy_checked.megabytes / 6000) | round(0, 'ceil') | int }} min at 100 MB/s.
      - If the playbook is interrupted, run it again.
  when: not primacy_problems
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

# Writes wait for each task from here to the first one of complete.yml.
- name: Stop the old primary
  primacy.postgresql.major_upgrade_step:
    step: stop
    given:
      # The primary does not see cascading standbys.
      standbys: "{{ ansible_play_hosts_all | length - 1 - primacy_status_of_cluster.nodes | map(attribute='upstream', default='') | select | list | length }}"
  register: primacy_stopped
  ignore_errors: true
  ignore_unreachable: true
  when: not ansible_check_mode and inventory_hostname == primacy_old_primary and not primacy_problems

- name: Run pg_upgrade, and stop the standbys when they have all WAL
  primacy.postgresql.major_upgrade_step:
    step: convert
    given:
      end: "{{ ends | first }}"
  vars:
    ends: "{{ ansible_play_hosts_all | map('extract', hostvars, 'primacy_stopped') | selectattr('end', 'defined') | map(attribute='end') }}"
  register: primacy_converted
  ignore_errors: true
  ignore_unreachable: true
  when: ends | length > 0
