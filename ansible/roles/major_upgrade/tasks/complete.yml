---
- name: Pass the point of no return, and start the new primary (after a failure from here on, run the playbook again, which resumes PgBouncer)
  primacy.postgresql.major_upgrade_step:
    step: open
  when: primacy_is_old_primary

# Only now, because a standby that misses its slot waits for 5 s. One that fails or hangs must not keep the clients waiting.
- name: Start the standbys, replace lost statistics, and wait until commits reach a standby
  primacy.postgresql.major_upgrade_step:
    step: "{{ 'await_commits' if primacy_is_old_primary else 'open' }}"
  timeout: "{{ 0 if primacy_is_old_primary else 10 }}" # the step goes on without Ansible
  register: primacy_ready
  ignore_errors: true
  ignore_unreachable: true

- name: Resume PgBouncer
  ansible.builtin.import_tasks: resume.yml

- name: Wait for the standbys that have not started yet
  primacy.postgresql.major_upgrade_step:
    step: open
  timeout: 60
  register: primacy_started
  ignore_errors: true
  ignore_unreachable: true
  when: not primacy_is_old_primary and (primacy_ready is failed or primacy_ready is unreachable)

- name: Give the agents of the standbys the new directories
  primacy.postgresql.major_upgrade_step:
    step: switch_agent
  timeout: 60
  register: primacy_switched
  ignore_errors: true
  ignore_unreachable: true
  when: not primacy_is_old_primary

- name: Say whether writes go on
  ansible.builtin.debug:
    msg: "{{ primacy_report + (primacy_problems or ['The new version takes writes.']) }}"
  vars:
    primacy_reporting_step: primacy_ready
  run_once: true

- name: Tell pgBackRest about the new version
  primacy.postgresql.major_upgrade_step:
    step: upgrade_stanza
  register: primacy_stanza
  ignore_errors: true # the adoption must not wait for a repository
  when: primacy_switched is not failed # that standby may hang

- name: Let Primacy manage the new cluster, and clone the standbys that were not kept
  ansible.builtin.import_tasks: adopt.yml
  vars:
    primacy_situation: The cluster has the new version.

- name: Start a full backup
  primacy.postgresql.major_upgrade_step:
    step: start_backup
  register: primacy_backup_begun
  ignore_errors: true # the other problems must be shown, and the statistics made
  when: primacy_stanza is not failed and primacy_switched is not failed

- name: Say what has failed after the point of no return
  ansible.builtin.fail:
    msg: "{{ primacy_problems + primacy_report + ['The cluster has the new version, and Primacy manages it. Remove the cause, and run the playbook again.'] }}"
  vars:
    primacy_reporting_step: primacy_backup_begun
  when: primacy_problems | length > 0
  run_once: true

- name: Make the full statistics
  primacy.postgresql.major_upgrade_step:
    step: analyze

- name: Say that the archive does not work
  ansible.builtin.fail:
    msg: >-
      The cluster has the new version, and Primacy manages it. But WAL is not archived, and fills the disk, because stanza-upgrade has failed:
      {{ primacy_stanza.msg }} Remove the cause, and run the playbook again.
  when: primacy_stanza is failed

- name: Say that there is no backup
  ansible.builtin.fail:
    msg: >-
      The cluster has the new version, and Primacy manages it. But no backup protects it, because the full backup has not started:
      {{ primacy_backup_begun.msg }} Remove the cause, and run the playbook again.
  when: primacy_backup_begun is failed

- name: Wait for the standbys
  ansible.builtin.command:
    cmd: >-
      {{ primacy_command }} check --quiet --wait {{ primacy_wait_timeout | int }} --while-advancing
      --allow-pending-restart --allow backup_missing,client_certificate_expires,logical_slot_lost {{ primacy_cluster }}
  environment: "{{ primacy_environment }}"
  register: primacy_health
  changed_when: false
  failed_when: false
  run_once: true
  delegate_to: localhost
  become: false

- name: Say what is left
  ansible.builtin.fail:
    msg: "{{ primacy_health.stdout_lines + primacy_health.stderr_lines + ['The cluster has the new version, and Primacy manages it, but it is not healthy yet.',
      'Any clones go on without the playbook. Run it again when `primacy check` passes.'] + primacy_report }}"
  vars:
    primacy_reporting_step: primacy_backup_begun
  when: primacy_health.rc != 0
  run_once: true

- name: End the upgrade
  primacy.postgresql.major_upgrade_step:
    step: finish
    given:
      backup_report: "{{ primacy_backup_begun.report | default([]) }}"
  register: primacy_finished

- name: Sum up
  ansible.builtin.debug:
    msg: "{{ [primacy_cluster ~ ' runs the new version, and a failover would work.'] + primacy_report }}"
  vars:
    primacy_reporting_step: primacy_finished
  run_once: true
