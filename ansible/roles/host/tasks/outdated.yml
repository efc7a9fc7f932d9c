---
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ primacy_package }}"
    dest: /var/cache/primacy.deb
    mode: "0644"
  register: primacy_copied

- name: Look for a package that is not installed, and for processes that are older than their files
  ansible.builtin.shell:
    cmd: |
      if [ /var/cache/primacy.deb -nt /var/lib/dpkg/info/primacy.list ]; then echo package; fi
      for unit in $(systemctl list-units --plain --no-legend --state=active primacy-manager.service primacy-agent.service | cut -d ' ' -f 1); do
        started=$(systemctl show --timestamp=us --property=ExecMainStartTimestamp --value "$unit")
        find /etc/primacy/primacy.yaml /usr/share/primacy/lib/primacy-cli.jar -newermt "$started"
      done
  register: primacy_newer
  changed_when: false
  check_mode: false

- name: Remember which hosts need a restart
  ansible.builtin.group_by:
    key: "{{ (primacy_has_new_package or primacy_newer.stdout != ''
      or (ansible_check_mode and primacy_configuration.changed | default(false))) | ternary('primacy_outdated', 'primacy_current') }}"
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

- name: Remember which hosts run a primary
  ansible.builtin.group_by:
    key: "{{ (primacy_is_node and primaries == [primacy_name]) | ternary('primacy_primary', 'primacy_standby') }}"
  changed_when: false
  vars:
    primaries: "{{ (primacy_status.stdout | default('{}', true) | from_json).clusters | default([])
      | selectattr('name', 'eq', primacy_cluster | default('')) | map(attribute='primary') }}"
