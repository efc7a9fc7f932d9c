---
- name: Ask the managers for the primary
  ansible.builtin.command:
    cmd: "{{ primacy_command }} status --output json {{ primacy_cluster }}"
  environment: "{{ primacy_environment }}"
  register: primacy_status
  # Without a leader, a manager may answer with an old state.
  failed_when: primacy_status.rc != 0 or 'MANAGER_ROLE_LEADER' not in primacy_status.stdout
  until: primacy_status is not failed
  retries: 15
  delay: 2
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Make sure that commits work without this node
  ansible.builtin.assert:
    that: remaining | length > primacy_status_of_cluster.durability.required
    fail_msg: Without {{ primacy_name }}, too few nodes are left to acknowledge commits. Nothing was changed.
  vars:
    remaining: "{{ primacy_status_of_cluster.nodes | rejectattr('name', 'eq', primacy_name)
      | selectattr('state', 'in', ['running', 'streaming']) }}"

- name: Make another node the primary
  ansible.builtin.command:
    cmd: "{{ primacy_command }} switchover {{ primacy_cluster }} --yes"
    creates: /never
  environment: "{{ primacy_environment }}"
  delegate_to: localhost
  become: false
  when: primacy_status_of_cluster.primary == primacy_name

- name: Stop the holder of the virtual IP address
  ansible.builtin.systemd:
    name: "{{ item }}"
    enabled: false
    state: stopped
  loop: "{{ primacy_virtual_ip_units }}"

- name: Stop the agent
  ansible.builtin.systemd:
    name: primacy-agent
    enabled: false
    state: stopped

- name: Stop PostgreSQL
  ansible.builtin.command:
    cmd: >-
      runuser --user postgres -- /usr/lib/postgresql/{{ primacy_postgresql_version }}/bin/pg_ctl
      stop --pgdata {{ primacy_data_dir | quote }} --mode fast
    removes: "{{ primacy_data_dir }}/postmaster.pid"

- name: Let the managers forget the node, as soon as no commit waits for it
  ansible.builtin.command:
    cmd: "{{ primacy_command }} remove-node {{ primacy_cluster }} {{ primacy_name }}"
    creates: /never
  environment: "{{ primacy_environment }}"
  register: primacy_removed
  until: primacy_removed is not failed
  retries: "{{ (primacy_patience / 2) | int }}"
  delay: 2
  delegate_to: localhost
  become: false
  when: primacy_name in primacy_status_of_cluster.nodes | map(attribute='name')
