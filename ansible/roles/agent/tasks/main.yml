---
- name: Ask the managers which clusters exist
  ansible.builtin.command:
    cmd: "{{ primacy_command }} status --output json"
  environment: "{{ primacy_environment }}"
  register: primacy_status
  until: primacy_status is not failed
  retries: "{{ (primacy_patience / 2) | int }}"
  delay: 2
  changed_when: false
  # Without a leader, a manager may answer with an old state.
  failed_when: not ansible_check_mode and (primacy_status.rc != 0 or 'MANAGER_ROLE_LEADER' not in primacy_status.stdout)
  check_mode: false
  delegate_to: localhost
  become: false
  when: primacy_creates_cluster

- name: Create the cluster
  ansible.builtin.command:
    cmd: "{{ primacy_command }} cluster create {{ primacy_cluster }} {{ primacy_cluster_options | join(' ') }} --timeout 60"
    creates: /never
  environment: "{{ primacy_environment }}"
  register: primacy_created
  # Exit code 4 means that the managers may still do it, or not. So this is repeated until the cluster exists.
  until: primacy_created is not failed
  retries: "{{ (primacy_patience / 2) | int }}"
  delay: 2
  failed_when: primacy_created.rc != 0 and 'there is already a cluster' not in primacy_created.stderr
  delegate_to: localhost
  become: false
  when:
    - primacy_creates_cluster
    - primacy_cluster not in (primacy_status.stdout | default('{}', true) | from_json).clusters | default([]) | map(attribute='name')

- name: Start the agent
  ansible.builtin.systemd:
    name: primacy-agent
    enabled: true
    state: started
  register: primacy_agent
  when: primacy_is_installed

- name: Start the holder of the virtual IP address
  ansible.builtin.systemd:
    name: "{{ item }}"
    enabled: true
    state: started
  loop: "{{ primacy_virtual_ip_units }}"
  when: primacy_is_installed

- name: Wait until a failover would work
  ansible.builtin.include_role:
    name: primacy.postgresql.host
    tasks_from: healthy
  when: inventory_hostname in primacy_started_agents[:1]
