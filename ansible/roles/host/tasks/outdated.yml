---
- name: Trust no host
  ansible.builtin.import_tasks: refuse_facts.yml

- name: Check the directories of root
  ansible.builtin.import_tasks: directories.yml
  when: primacy_found is not defined # the playbook site has done so already

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ primacy_package }}"
    dest: "{{ primacy_system.package }}"
    mode: "0644"
  register: primacy_copied

- name: Look for a package that is not installed, and for processes that are older than their files
  primacy.postgresql.find_outdated:
    package: "{{ primacy_system.package }}"
    poolers: "{{ primacy_poolers }}"
  register: primacy_newer

- name: Remember which hosts need a restart
  ansible.builtin.group_by:
    key: "{{ (primacy_has_new_package or primacy_newer.units | length > 0
      or (ansible_check_mode and primacy_host_file.changed | default(false))) | ternary('primacy_outdated', 'primacy_current') }}"
  changed_when: false

- name: Ask the managers for the primary of each cluster
  ansible.builtin.command:
    cmd: "{{ primacy_command }} status --output json"
  environment: "{{ primacy_environment }}"
  register: primacy_status
  changed_when: false
  failed_when: false
  check_mode: false
  run_once: true
  delegate_to: localhost
  become: false
  when: groups['primacy_outdated'] | default([]) | length > 0

- name: Restart nothing during a pause
  ansible.builtin.import_tasks: unpaused.yml
  when: "'primacy_outdated' in group_names"

- name: Remember which hosts run a primary
  ansible.builtin.group_by:
    key: "{{ 'primacy_primary' if primacy_is_node and primacy_status_of_cluster.primary | default('') == primacy_name
      else 'primacy_standby' if primacy_is_node or primacy_is_manager else 'primacy_only_adapters' }}"
  changed_when: false
