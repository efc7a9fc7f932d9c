---
# The command waits for restarted agents, but not for standbys that still connect or catch up.
- name: Adopt the cluster
  ansible.builtin.shell:
    cmd: |
      end=$(($(date +%s) + 90))
      until said=$({{ primacy_command }} adopt {{ primacy_cluster }} --yes 2>&1); do
        [ "$(date +%s)" -lt $end ] || { echo "$said"; exit 1; }
        sleep 2
      done
    creates: /never
  environment: "{{ primacy_environment }}"
  register: primacy_adopted
  failed_when: false
  run_once: true
  delegate_to: localhost
  become: false

- name: Say why Primacy does not manage the cluster
  ansible.builtin.fail:
    msg: "{{ primacy_problems + primacy_adopted.stdout_lines
      + [primacy_situation, 'Primacy does not manage it, so there is no failover. Remove the cause, and run the playbook again.'] }}"
  when: primacy_adopted.rc != 0
  run_once: true
