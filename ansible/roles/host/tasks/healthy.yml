---
# The playbook repairs the poolers and the backups only at its end. The other allowed problems can last for days, and a restart does not worsen them.
- name: Wait until there is no problem
  ansible.builtin.command:
    cmd: >-
      {{ primacy_command }} check --quiet --wait {{ primacy_wait_timeout | int }} --while-advancing
      --allow-pending-restart
      --allow pooler_missing,pooler_node_unreachable,pooler_certificate,pooler_password,client_certificate_expires,logical_slot_lost,site_not_ready
      --allow backup_missing,backup_not_verified
      {{ primacy_cluster | default('') }}
  environment: "{{ primacy_environment }}"
  changed_when: false
  delegate_to: localhost
  become: false
  when: not ansible_check_mode
