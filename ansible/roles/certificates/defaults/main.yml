---
primacy_certificate_days: 365
primacy_certificate_renewal_days: 60
primacy_certificate_names: []
primacy_root_is_operator: true
primacy_operator: "{{ ((query('ansible.builtin.fileglob', primacy_certificates ~ '/operator-*.pem') if primacy_certificates is ansible.builtin.exists else [])
  | map('basename') | map('regex_replace', '^operator-|[.]pem$', '')) | first | default('') or lookup('ansible.builtin.pipe', 'id -un') }}"
