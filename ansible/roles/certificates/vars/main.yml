---
# The certificates of this host, and your own one, which the first host of the play takes care of.
primacy_own_certificates: "{{ (primacy_is_manager | ternary([primacy_manager_certificate], []))
  + (primacy_is_node | ternary([primacy_agent_certificate], []))
  + ((inventory_hostname == ansible_play_hosts_all[0]) | ternary([primacy_operator_certificate], [])) }}"
primacy_manager_certificate:
  holder: "manager {{ primacy_name }}"
  file: "manager-{{ primacy_name }}.pem"
  owner: primacy
primacy_agent_certificate:
  holder: "agent {{ primacy_cluster | default('') }}/{{ primacy_name }}"
  file: "agent-{{ primacy_cluster | default('') }}.{{ primacy_name }}.pem"
  owner: postgres
primacy_operator_certificate:
  holder: "operator {{ primacy_operator }}"
  file: "operator-{{ primacy_operator }}.pem"
# False only with --check before the first installation.
primacy_certificates_exist: "{{ not ansible_check_mode or 'roots.pem' in primacy_found.stdout }}"
