---
- name: Trust no host
  ansible.builtin.import_tasks: refuse_facts.yml

# All hosts must answer. Otherwise a run that begins during a reboot would stop the earlier one, and then fail itself.
- name: Make sure that all hosts answer, and that only root can change its directory
  primacy.postgresql.require_root_directories:
    directories: [/var/lib/primacy]
  loop: "{{ primacy_hosts | union(groups['primacy_managers']) | sort }}"
  delegate_to: "{{ item }}"
  run_once: true

- name: Name this run
  ansible.builtin.set_fact:
    primacy_patch_run: "{{ lookup('ansible.builtin.pipe', 'echo $(id -un) on $(uname -n) since $(date -u +%FT%T.%NZ)') }}"
  run_once: true

# Also on the hosts that --limit leaves out.
- name: Stop any earlier run, and open the poolers that it has drained
  primacy.postgresql.patch_host:
    step: take_over
    run: "{{ primacy_patch_run }}"
  loop: "{{ primacy_hosts | union(groups['primacy_managers']) | sort }}"
  delegate_to: "{{ item }}"
  run_once: true
  when: not ansible_check_mode

- name: Look for updates, and download them
  primacy.postgresql.patch_host:
    step: look
    run: "{{ primacy_patch_run }}"
  register: primacy_patches

- name: Ask the managers for the primary of each cluster
  ansible.builtin.import_tasks: status.yml
  vars:
    primacy_awaited: the managers
  run_once: true

- name: Patch nothing during a pause
  ansible.builtin.import_tasks: unpaused.yml

- name: Refuse to reboot the machine that runs this playbook
  ansible.builtin.fail:
    msg: >-
      This playbook runs on {{ inventory_hostname }}, and would end with its reboot. Nothing was installed.
      Run it on another machine, or add: --limit '!{{ inventory_hostname }}'
  when: primacy_is_in_round and primacy_patches.boot == lookup('ansible.builtin.pipe', primacy_boot_command ~ ' || true').split()

- name: Remember the order of the hosts
  ansible.builtin.group_by:
    key: primacy_patch_{{ 'last' if primacy_is_node and primacy_name in [primacy_status_of_cluster.primary | default(''),
      primacy_status_of_cluster.site.standby_leader | default('')] else 'first' }}
  changed_when: false
  when: primacy_is_in_round

- name: Say what will happen
  ansible.builtin.debug:
    msg: "{{ 'This host is up to date.' if not primacy_patches.is_due else plan | trim if primacy_is_in_round else later }}"
  vars:
    later: This run only completes the round that has stopped. For the newer updates of this host, run the playbook once more.
    only: "{{ primacy_poolers | difference(primacy_drained_poolers) | join(' and ') }}"
    plan: >-
      This host is rebooted{{ ' at the end' if 'primacy_patch_last' in group_names else '' }}.
      Updates: {{ primacy_patches.updates | join(' ') or 'installed already' }}.
      {{ 'It has the only %s, whose clients fail until it is back.' % only if only else '' }}

- name: Mark each host as part of this round
  primacy.postgresql.patch_host:
    step: begin
    run: "{{ primacy_patch_run }}"
  when: primacy_is_in_round and not primacy_patches.is_unfinished and not ansible_check_mode
