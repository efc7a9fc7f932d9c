---
- name: Leave a paused cluster alone
  ansible.builtin.fail:
    msg: >-
      {{ paused[0] or primacy_cluster }} is paused, so the playbook stops here. It has restarted nothing, and changed nothing in the cluster.
      Run it again after `primacy resume {{ primacy_cluster }}{{ ' --node ' ~ paused[0] if paused[0] else '' }}`.
  vars:
    # An empty name means the whole cluster.
    paused: "{{ primacy_status_of_cluster.pauses | default([]) | map(attribute='node') | reject('eq', primacy_leaving | default(none)) }}"
  when: paused | length > 0
