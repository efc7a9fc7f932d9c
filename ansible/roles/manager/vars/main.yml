---
primacy_members: "{{ (primacy_status.stdout | default('{}', true) | from_json).managers
  | default([]) | map(attribute='id') }}"
