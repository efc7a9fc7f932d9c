---
primacy_adopts: "{{ primacy_adopt | bool and not ansible_check_mode }}"
