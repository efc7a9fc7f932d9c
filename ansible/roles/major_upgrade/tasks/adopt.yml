---
# The command waits for restarted agents, but not for standbys that still connect or catch up.
- name: Adopt the cluster
  primacy.postgresql.repeat_command:
    cmd: "{{ primacy_command }} adopt {{ primacy_cluster }} --yes"
    seconds: 90
  environment: "{{ primacy_environment }}"
  register: primacy_adopted
  failed_when: false
  run_once: true
  delegate_to: localhost
  become: false

- name: Say why Primacy does not manage the cluster
  ansible.builtin.fail:
    msg: "{{ primacy_problems + primacy_adopted.msg.splitlines()
      + [primacy_situation, 'Primacy does not manage it, so there is no failover. Remove the cause, and run the playbook again.'] }}"
  when: primacy_adopted.rc != 0
  run_once: true
