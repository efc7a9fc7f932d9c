---
- name: Trust no host
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: refuse_facts

- name: Read the version and the paths from the running server
  primacy.postgresql.find_server:
    expected: "{{ primacy_data_dir }}"
    user: "{{ primacy_postgres.admin.user | default('postgres') }}"
  register: primacy_running

- name: Use them as defaults
  ansible.builtin.set_fact:
    primacy_running_servers: "{{ primacy_remembered_servers | combine(dict(asked
      | zip(asked | map('extract', hostvars, ['primacy_running', 'server'])))) }}"
  vars:
    asked: "{{ primacy_cluster_nodes | select('in', ansible_play_hosts) }}"

- name: Refuse an inventory that does not fit the host
  ansible.builtin.fail:
    msg: "{{ item.message }} Nothing was changed."
  when: item.wrong
  loop:
    - wrong: "{{ primacy_adopted_server.data_dir != primacy_data_dir or primacy_adopted_server.version != primacy_postgresql_version | int }}"
      message: >-
        PostgreSQL {{ primacy_adopted_server.version }} runs in {{ primacy_adopted_server.data_dir }}.
        Correct primacy_postgresql_version and primacy_data_dir, or leave them out.
    - wrong: "{{ primacy_running.health_port_taken and not primacy_plain_health }}"
      message: "Another program, such as Patroni, holds port 8008. Set `primacy_plain_health: true`, so that the agent takes it over later."
  loop_control:
    label: check
