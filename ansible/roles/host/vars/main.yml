---
# For the commands on your own machine.
primacy_environment:
  PRIMACY_CERTIFICATES: "{{ primacy_certificates }}"
  PRIMACY_MANAGERS: "{{ primacy_manager_addresses | map('regex_replace', '$', ':7400') | join(',') }}"
primacy_manager_addresses: >-
  {%- set addresses = [] -%}
  {%- for host in groups['primacy_managers'] -%}
  {%- set _ = addresses.append(hostvars[host]['primacy_address'] | default(host)) -%}
  {%- endfor -%}
  {{ addresses }}
primacy_is_manager: "{{ inventory_hostname in groups['primacy_managers'] }}"
primacy_is_node: "{{ inventory_hostname in groups['primacy_nodes'] }}"
primacy_has_new_package: "{{ primacy_copied.changed or 'package' in primacy_newer.stdout_lines }}"
primacy_status_of_cluster: "{{ (primacy_status.stdout | from_json).clusters[0] }}"
# False only with --check before the package is on the host.
primacy_is_installed: "{{ not ansible_check_mode or '/usr/bin/primacy' in primacy_found.stdout }}"
primacy_virtual_ip_units: "{{ ['primacy-virtual-ip@' ~ primacy_virtual_ip] if primacy_is_node and primacy_virtual_ip else [] }}"
