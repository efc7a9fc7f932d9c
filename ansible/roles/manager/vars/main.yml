---
primacy_first_manager: "{{ ansible_play_hosts | select('in', groups['primacy_managers']) | first }}"
primacy_members: "{{ (hostvars[primacy_first_manager].primacy_group.stdout | default('{}', true) | from_json).managers
  | default([]) | map(attribute='id') }}"
