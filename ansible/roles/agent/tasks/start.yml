---
- name: Create the cluster
  primacy.postgresql.create_cluster:
    command: "{{ primacy_command }}"
    cluster: "{{ primacy_cluster }}"
    adopt: "{{ primacy_is_adopting }}"
    configuration: "{{ primacy_document | default({}) | to_nice_yaml }}"
  environment: "{{ primacy_environment }}"
  register: primacy_created
  delegate_to: localhost
  become: false
  when: not primacy_status_of_cluster and inventory_hostname == primacy_first_host

- name: Remember its configuration # noqa: no-handler
  ansible.builtin.import_tasks: remember.yml
  when: primacy_created is changed

- name: Start the agent
  ansible.builtin.systemd:
    name: primacy-agent
    enabled: true
    state: started
  register: primacy_agent
  when: primacy_is_installed and 'primacy-agent' not in primacy_found.started_units
