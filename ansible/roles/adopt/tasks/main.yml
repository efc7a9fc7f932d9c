---
- name: Remember the paths for the other playbooks
  ansible.builtin.copy:
    content: "{{ primacy_running_servers | default({}) | to_nice_json }}\n"
    dest: "{{ primacy_adopted_file }}"
    mode: "0644"
  delegate_to: localhost
  become: false
  when: inventory_hostname == primacy_first_host and primacy_running_servers != primacy_remembered_servers and not ansible_check_mode

- name: Let the unit of the server give way to the agent after an adoption
  ansible.builtin.shell:
    cmd: install -D -m 644 /usr/share/primacy/former-unit.conf {{ file | quote }} && systemctl daemon-reload
    creates: "{{ file }}"
  vars:
    file: /etc/systemd/system/{{ primacy_running.unit }}.d/primacy.conf
  when: primacy_running.unit | length > 0

# The remedy for an obstacle may be in the inventory. In a managed cluster, the playbook site brings changes into effect.
- name: Restart an observing agent that is older than its configuration
  ansible.builtin.shell:
    cmd: |
      started=$(systemctl show --timestamp=us --property=ExecMainStartTimestamp --value primacy-agent)
      [ -z "$(find /etc/primacy/primacy.yaml -newermt "$started")" ] || { systemctl restart primacy-agent && echo restarted; }
  register: primacy_restarted
  changed_when: primacy_restarted.stdout | default('') != ''
  when: primacy_is_unmanaged and 'primacy-agent' in primacy_found.started_units

- name: Create a cluster that only observes, and start the agent
  ansible.builtin.import_role:
    name: primacy.postgresql.agent
    tasks_from: start

# A released cluster keeps the keys for backups that the playbook site has added.
- name: Bring the configuration of an observed cluster up to date
  ansible.builtin.include_role:
    name: primacy.postgresql.agent
    tasks_from: configure
  vars:
    ansible_no_target_syslog: true # the configuration may contain passwords
  when:
    - inventory_hostname == primacy_first_host and primacy_is_unmanaged and primacy_document != primacy_applied
    - not (primacy_pgbackrest | default({}) and 'backup' in primacy_applied)

- name: Adopt the servers, or show what that would change
  ansible.builtin.include_tasks: adopt.yml
  when: inventory_hostname == primacy_first_host and (primacy_status_of_cluster | length > 0 or not ansible_check_mode)
