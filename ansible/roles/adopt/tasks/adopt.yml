---
# Otherwise a standby whose agent is late would be left out.
- name: Wait until the managers know all nodes
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: status
  vars:
    primacy_awaited: the agents
    primacy_conditions: "{{ ['--cluster', primacy_cluster, '--node']
      + primacy_nodes_by_name | dict2items
      | selectattr('value', 'in', primacy_cluster_nodes if primacy_adopts else ansible_play_hosts) | map(attribute='key') }}"

- name: Run primacy adopt
  ansible.builtin.command:
    cmd: "{{ primacy_command }} adopt {{ primacy_cluster }} --timeout 60 {{ '--yes' if primacy_adopts else '--dry-run' }}"
  environment: "{{ primacy_environment }}"
  register: primacy_adoption
  changed_when: primacy_adopts and primacy_adoption.rc == 0 and primacy_is_unmanaged
  failed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

# Obstacles do not end the observation: another tool may manage the servers for weeks.
- name: Show what it has said
  ansible.builtin.debug:
    msg: "{{ primacy_adoption.stdout_lines + primacy_adoption.stderr_lines + ([advice] if observes and not primacy_adopts else []) }}"
  vars:
    observes: "{{ primacy_is_unmanaged or primacy_created is changed }}"
    advice: Primacy only observes. To adopt the servers, run this playbook with -e primacy_adopt=true
  failed_when: primacy_adoption.rc > (0 if primacy_adopts else 1)
