---
primacy_started_agents: "{{ primacy_cluster_nodes | map('extract', hostvars, 'primacy_agent') | select('defined') | select('changed') }}"
# What the playbook has applied last. It tells a change of the inventory from one by `primacy config`.
primacy_applied_file: "{{ primacy_certificates }}/{{ primacy_cluster }}.applied.yaml"
primacy_applied: "{{ lookup('ansible.builtin.file', primacy_applied_file) | from_yaml if primacy_applied_file is ansible.builtin.exists else {} }}"
primacy_apply: "{{ primacy_command }} config apply {{ primacy_cluster }} --file - --output json"
primacy_change: "{{ primacy_compared.stdout | from_json }}"
