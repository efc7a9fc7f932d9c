---
- name: Trust no host
  ansible.builtin.import_tasks: refuse_facts.yml

- name: Ask the managers for the primary
  ansible.builtin.import_tasks: status.yml
  vars:
    primacy_awaited: the primary
    primacy_conditions: [--cluster, "{{ primacy_cluster }}"]

- name: Remove nothing during a pause
  ansible.builtin.import_tasks: unpaused.yml
  vars:
    primacy_leaving: "{{ primacy_name }}"

- name: Check what is left without this node
  vars:
    remaining: "{{ primacy_status_of_cluster.nodes | rejectattr('name', 'eq', primacy_name)
      | selectattr('state', 'in', ['NODE_STATE_RUNNING', 'NODE_STATE_STREAMING']) }}"
    required: "{{ primacy_status_of_cluster.durability.required | default(0) }}"
    synchronous: "{{ primacy_status_of_cluster.durability.sync_standbys | default([]) }}"
    # A standby that streams from another one joins the synchronous standbys when commits need it.
    cascading: "{{ remaining | selectattr('upstream') | map(attribute='name') }}"
    acknowledging: "{{ remaining | selectattr('name', 'in', synchronous + cascading) }}"
    policy: "{{ primacy_status_of_cluster.policy }}"
    wanted: "{{ policy.synchronous_standbys | default(0) }}"
    never_falls_back: "{{ policy.synchronous_fallback.mode == 'ASYNC_FALLBACK_MODE_NEVER'
      or (policy.synchronous_fallback.mode == 'ASYNC_FALLBACK_MODE_BY_SIZE' and policy.other_zone | default(false)) }}"
    zones: "{{ remaining | map(attribute='zone', default='') | unique }}"
    leaving: "{{ primacy_status_of_cluster.nodes | selectattr('name', 'eq', primacy_name) }}"
    primary_zone: "{{ primacy_status_of_cluster.nodes | selectattr('name', 'eq', primacy_status_of_cluster.primary)
      | map(attribute='zone', default='') | first | default('') }}"
    # Commits never wait for a standby with `acknowledge: false`, or in the primary's zone under `other_zone`.
    ineligible: >-
      {{ (primacy_status_of_cluster.nodes | rejectattr('upstream')
          | selectattr('takeover_obstacle', 'eq', 'TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY') | list
        + (primacy_status_of_cluster.nodes | selectattr('zone', 'eq', primary_zone) | list if policy.other_zone | default(false) else []))
        | map(attribute='name') | reject('eq', primacy_status_of_cluster.primary) | list }}
    # The removal of such a standby takes no spare one away.
    counted: "{{ remaining if primacy_name in ineligible else remaining | rejectattr('name', 'in', ineligible) | list }}"
  block:
    - name: Make sure that commits work without this node
      ansible.builtin.assert:
        that:
          - remaining | length > required | int
          - primacy_name not in synchronous or acknowledging | length >= required | int
        fail_msg: Without {{ primacy_name }}, too few nodes are left to acknowledge commits. Nothing was changed.

    # The managers decide this in the last task, but by then the node has been stopped.
    - name: Weaken durability only on request
      ansible.builtin.assert:
        that:
          - counted | length > wanted | int + 1 or (wanted | int > 0 and never_falls_back | bool)
          - zones | length > 1 or leaving[0].zone | default('') in zones + ['']
        fail_msg: >-
          Without {{ primacy_name }}, no spare standby or no second zone is left, so commits may be only on one host or in one zone.
          Nothing was changed. Add a node first. To accept the risk instead, add: -e accept=durability
      when: leaving | length > 0 and not primacy_accepts_weaker_durability | bool

- name: Check the directories of root
  ansible.builtin.import_tasks: directories.yml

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

- name: Stop the backups on this host
  ansible.builtin.include_role:
    name: primacy.postgresql.backup
    tasks_from: stop

- name: Stop the agent
  ansible.builtin.systemd:
    name: primacy-agent
    enabled: false
    state: stopped

- name: Stop PostgreSQL
  ansible.builtin.command:
    cmd: >-
      {{ primacy_as_postgres }} {{ primacy_bin_dir | quote }}/pg_ctl
      stop --pgdata {{ primacy_data_dir | quote }} --mode fast --timeout {{ primacy_wait_timeout | int }}
    removes: "{{ primacy_data_dir }}/postmaster.pid"

- name: Remove root's certificate
  ansible.builtin.file:
    path: /etc/primacy/operator
    state: absent

- name: Let the managers forget the node, as soon as no commit waits for it
  primacy.postgresql.repeat_command:
    cmd: "{{ primacy_command }} remove-node {{ primacy_cluster }} {{ primacy_name }} {{ '--yes' if primacy_accepts_weaker_durability | bool else '' }}"
    seconds: "{{ primacy_wait_timeout }}"
  environment: "{{ primacy_environment }}"
  delegate_to: localhost
  become: false
  when: primacy_name in primacy_status_of_cluster.nodes | map(attribute='name')
