---
- name: Compare the cluster's configuration with the inventory
  ansible.builtin.command:
    cmd: "{{ primacy_apply }} --dry-run"
    stdin: "{{ primacy_document | default({}) | to_nice_yaml }}"
  environment: "{{ primacy_environment }}"
  register: primacy_compared
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Handle a difference # noqa: no-handler
  when: primacy_change['changed']
  environment: "{{ primacy_environment }}"
  become: false
  block:
    - name: Show what the inventory would change
      ansible.builtin.debug:
        msg: "{{ (primacy_change['diff'] if ansible_diff_mode else [primacy_change.summary | regex_replace('^[^:]*: ', '')])
          + primacy_change['warnings'] + primacy_change.notes }}"

    - name: Keep what was changed outside the inventory
      ansible.builtin.set_fact:
        primacy_kept_configuration: true
      when: primacy_document == primacy_applied and not primacy_overwrite_configuration | bool

    - name: Compare the cluster's configuration with the one that was applied last
      ansible.builtin.command:
        cmd: "{{ primacy_apply }} --dry-run"
        stdin: "{{ primacy_applied | default({}) | to_nice_yaml }}"
      register: primacy_since
      changed_when: false
      failed_when: false
      check_mode: false
      delegate_to: localhost
      when: primacy_document != primacy_applied and not primacy_overwrite_configuration | bool

    - name: Refuse to undo a change that was made outside the inventory
      ansible.builtin.fail:
        msg: >-
          The configuration of {{ primacy_cluster }} was changed both in the inventory and outside it (see `primacy history`), so it stays as it is.
          Copy what you want to keep into primacy_configuration. Then run the playbook with `-e primacy_overwrite_configuration=true`.
      when: primacy_since is not skipped and (primacy_since.rc != 0 or (primacy_since.stdout | from_json)['changed'])

    # With the version, the managers refuse if somebody has changed the configuration since the comparison.
    - name: Apply the configuration
      ansible.builtin.command:
        cmd: "{{ primacy_apply }} --yes"
        stdin: "{{ primacy_document | combine({'version': primacy_change.version | int}) | to_nice_yaml }}"
        creates: /never
      delegate_to: localhost
      when: primacy_kept_configuration is not defined

- name: Remember it
  ansible.builtin.import_tasks: remember.yml
