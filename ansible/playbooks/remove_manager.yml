---
- name: Remove a manager
  hosts: "{{ manager }}"
  gather_facts: false
  become: true
  vars_prompt:
    - name: manager
      prompt: Which manager, by its name in the inventory
      private: false
  tasks:
    - name: Remove
      ansible.builtin.import_role:
        name: primacy.postgresql.host
        tasks_from: remove_manager
