---
- name: Refuse a part of a cluster, or several clusters
  ansible.builtin.fail:
    msg: >-
      An upgrade needs exactly the nodes of one cluster. Those of {{ primacy_cluster }} are: {{ nodes | join(', ') or 'none' }}.
      Correct the inventory or --limit. Nothing was changed.
  vars:
    nodes: "{{ primacy_status_of_cluster.nodes | default([]) | map(attribute='name') | sort }}"
  when: ansible_play_hosts_all | sort != primacy_cluster_nodes | sort or nodes != primacy_nodes_by_name | sort
  run_once: true

- name: Refuse to work on one host at a time
  ansible.builtin.fail:
    msg: "The hosts wait for each other. Nothing was changed. Add: --forks {{ ansible_play_hosts_all | length }}"
  when: ansible_forks == 1 and ansible_play_hosts_all | length > 1
  run_once: true

- name: Check the directories of root
  ansible.builtin.import_role:
    name: primacy.postgresql.host
    tasks_from: directories

- name: Look for an earlier run, and wait for its last step
  primacy.postgresql.major_upgrade_step:
    step: look
  register: primacy_look

- name: Decide where to begin
  ansible.builtin.set_fact:
    primacy_earlier_run: "{{ 'passed' if primacy_looks | selectattr('passed') else 'begun' if primacy_looks | selectattr('begun') else 'none' }}"
    primacy_old_primary: "{{ ansible_play_hosts_all | zip(primacy_looks) | selectattr('1.is_primary') | map('first') | join
      or primacy_nodes_by_name.get(primacy_status_of_cluster.primary | default(''), '') }}"
    primacy_is_upgraded: "{{ not primacy_looks | selectattr('begun')
      and not primacy_looks | rejectattr('host_file', 'contains', 'bin_dir: ' ~ primacy_bin_dir) }}"
  run_once: true

# Ansible computes a variable again at each use, but a fact only once.
- name: Compute now what clients would otherwise wait for
  ansible.builtin.set_fact:
    primacy_is_old_primary: "{{ inventory_hostname == primacy_old_primary }}"
    # The items of a loop run one after the other, so each node takes a share of the poolers.
    primacy_own_pgbouncers: "{{ primacy_pgbouncers[ansible_play_hosts_all.index(inventory_hostname) :: ansible_play_hosts_all | length] }}"
    primacy_upstream_host: "{{ primacy_nodes_by_name.get(primacy_status_of_cluster.nodes | selectattr('name', 'eq', primacy_name)
      | map(attribute='upstream', default='') | join, '') }}"

- name: Say that there is nothing to do
  ansible.builtin.debug:
    msg: "{{ primacy_cluster }} already runs with {{ primacy_bin_dir }}. For an upgrade, change primacy_postgresql_version, and any bin_dir."
  when: primacy_is_upgraded
  run_once: true

- name: End there
  ansible.builtin.meta: end_play
  when: primacy_is_upgraded

- name: Check nothing in the middle of an upgrade
  ansible.builtin.fail:
    msg: >-
      An earlier run was interrupted. Run the playbook without --check, to
      {{ 'complete the upgrade' if primacy_earlier_run == 'passed' else 'bring the old cluster back' }}.
  when: ansible_check_mode and primacy_earlier_run != 'none'
  run_once: true

- name: Refuse a standby cluster
  ansible.builtin.fail:
    msg: >-
      {{ primacy_cluster }} is a standby cluster, and must have the version of its source. Nothing was changed.
      Upgrade the site that takes the writes, then delete this cluster and its data, and install it again.
  when: primacy_is_standby_cluster
  run_once: true

- name: Warn about the other site
  ansible.builtin.debug:
    msg: warning  A standby cluster cannot follow this upgrade. It keeps the old data until you install it again, with a full copy.
  when: primacy_status_of_cluster.site is defined
  run_once: true

- name: Do all that can be undone
  ansible.builtin.import_tasks: begin.yml
  when: primacy_earlier_run == 'none'

- name: Decide whether to go on
  ansible.builtin.set_fact:
    primacy_goes_back: "{{ ansible_check_mode or primacy_earlier_run == 'begun' or primacy_problems | length > 0 }}"
  run_once: true

- name: Complete the upgrade
  ansible.builtin.import_tasks: complete.yml
  when: not primacy_goes_back

- name: Go back
  ansible.builtin.import_tasks: go_back.yml
  when: primacy_goes_back
