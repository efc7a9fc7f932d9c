---
# Each playbook begins with this task, before it asks any host. A fact would win over the inventory, even over primacy_command.
- name: Refuse to take the answers of hosts as variables
  ansible.builtin.fail:
    msg: >-
      Ansible turns the facts in a host's answer into variables, so root on one host could run commands on this machine. Nothing was changed.
      Run `export ANSIBLE_INJECT_FACT_VARS=false`, or write `inject_facts_as_vars = false` below [defaults] in ansible.cfg. Then run the playbook again.
  when: lookup('ansible.builtin.config', 'INJECT_FACTS_AS_VARS')
