---
- name: Find the hosts that need updates or a reboot
  hosts: ~primacy_(managers|nodes|pgbouncer|haproxy)$
  gather_facts: false
  become: true
  any_errors_fatal: true
  strategy: linear
  tasks:
    - name: Plan
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: plan_patch

- name: Patch one host after the other, and where a primary runs at the end
  hosts: "{{ groups['primacy_patch_first'] | default([]) | sort + groups['primacy_patch_last'] | default([]) | sort or ['all', '!all'] }}"
  serial: 1
  gather_facts: false
  become: true
  tasks:
    - name: Patch
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: patch
      when: not ansible_check_mode
