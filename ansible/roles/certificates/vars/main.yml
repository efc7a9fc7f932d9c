---
# The certificates of this host, and your own one, which the first host of the play takes care of.
primacy_own_certificates: "{{ (primacy_is_manager | ternary([primacy_manager_certificate], []))
  + (primacy_is_node | ternary([primacy_agent_certificate], []))
  + (primacy_has_root_certificate | ternary([primacy_root_certificate], []))
  + (primacy_poolers | ternary([primacy_pooler_certificate], []))
  + ((inventory_hostname == ansible_play_hosts_all[0]) | ternary([primacy_operator_certificate], [])) }}"
primacy_manager_certificate:
  holder: "manager {{ primacy_name }}"
  file: "manager-{{ primacy_name }}.pem"
  owner: primacy
primacy_agent_certificate:
  holder: "agent {{ primacy_cluster | default('') }}/{{ primacy_name }}"
  file: "agent-{{ primacy_cluster | default('') }}.{{ primacy_name }}.pem"
  owner: postgres
  # PostgreSQL shows it also to the clients that come through HAProxy or the virtual IP address.
  names: "{{ [primacy_address, primacy_virtual_ip] | select + primacy_haproxy_addresses + primacy_certificate_names
    + ['address', 'replication_address'] | select('in', primacy_postgres) | map('extract', primacy_postgres) | map('regex_replace', '[][]|:[0-9]+$', '') }}"
primacy_pooler_certificate:
  # A superuser of the cluster can read it, if the host is a node too.
  holder: "client pooler-{{ primacy_cluster | default('') }}.{{ primacy_name }} --clusters {{ primacy_cluster | default('') }} --server"
  file: "client-pooler-{{ primacy_cluster | default('') }}.{{ primacy_name }}.pem"
  owner: postgres
  names: "{{ [primacy_address, primacy_virtual_ip] | select + primacy_certificate_names }}"
primacy_has_root_certificate: "{{ primacy_is_node and primacy_root_is_operator | bool }}"
# On a manager's host, a limit would protect nothing: root can read the manager's key. There, root can also repair the managers.
# The two kinds have different names, because a renewal keeps the limits, and nodes of two clusters may have the same name.
primacy_unlimited_root: "root-{{ primacy_name }}"
primacy_limited_root: "root-{{ primacy_cluster | default('') }}.{{ primacy_name }}"
primacy_root_certificate:
  holder: "operator {{ primacy_unlimited_root if primacy_is_manager else primacy_limited_root ~ ' --clusters ' ~ primacy_cluster | default('') }}"
  file: "nodes/operator-{{ primacy_unlimited_root if primacy_is_manager else primacy_limited_root }}.pem"
  directory: operator
  owner: root
primacy_operator_certificate:
  holder: "operator {{ primacy_operator }}"
  file: "operator-{{ primacy_operator }}.pem"
primacy_password_file: "{{ primacy_certificates }}/{{ primacy_cluster | default('') }}.replication.password"
# False only with --check before the first installation.
primacy_certificates_exist: "{{ not ansible_check_mode or primacy_found.has_roots }}"
