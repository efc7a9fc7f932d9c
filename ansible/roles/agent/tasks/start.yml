---
# Exit code 4 means that the managers may still do it, or not. So this is repeated until the cluster exists.
- name: Create the cluster
  ansible.builtin.shell:
    cmd: |
      document=$(cat)
      for attempt in 1 2 3 4 5; do
        said=$({{ primacy_command }} cluster create {{ primacy_cluster }} {{ '--adopt' if primacy_is_adopting else '' }} --file - --timeout 60 2>&1 <<END
      $document
      END
        ) && exit
        case $? in
          3 | 4) ;;
          *) {{ primacy_command }} config show {{ primacy_cluster }} >/dev/null 2>&1 && exit 0; break ;;
        esac
      done
      echo "$said" >&2
      exit 1
    stdin: "{{ primacy_document | default({}) | to_nice_yaml }}"
    creates: /never
  environment: "{{ primacy_environment }}"
  vars:
    ansible_no_target_syslog: true # the configuration may contain passwords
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
  when: primacy_is_installed and 'started primacy-agent' not in primacy_found.stdout_lines
