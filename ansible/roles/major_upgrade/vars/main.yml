---
primacy_looks: "{{ ansible_play_hosts_all | map('extract', hostvars, 'primacy_look') }}"
primacy_standbys: "{{ ansible_play_hosts_all | reject('eq', primacy_old_primary) }}"
primacy_clones: "{{ (clone | default('')).split(',') | select }}"
primacy_kept: "{{ hostvars[primacy_old_primary].primacy_packed.kept | default([]) }}"
primacy_pgbouncers: "{{ primacy_cluster_hosts | select('in', groups['primacy_pgbouncer'] | default([])) }}"
primacy_new_text: "{{ lookup('ansible.builtin.template', role_path ~ '/../host/templates/primacy.yaml.j2') }}"

# What each standby has said when it stopped, with the host of its upstream.
primacy_stopped_standbys: >-
  {%- set found = {} -%}
  {%- set hosts = primacy_nodes_by_name -%}
  {%- for node in primacy_status_of_cluster.nodes if node.name != primacy_status_of_cluster.primary -%}
  {%- set host = hosts[node.name] -%}
  {%- set _ = found.update({host: hostvars[host].primacy_converted.standby | combine({'upstream': hosts.get(node.upstream | default(''), '')})}) -%}
  {%- endfor -%}
  {{ found }}

# The failures so far. They are collected, because `rescue` would act neither on the other hosts nor for an unreachable one.
primacy_problems: >-
  {%- set lines = [] -%}
  {%- for host in ansible_play_hosts_all -%}
  {%- set variables = hostvars[host] -%}
  {%- for step in ['checked', 'released', 'prepared', 'held', 'stopped', 'converted', 'packed', 'transit', 'fetched', 'sent', 'linked', 'opened', 'ready',
    'gone_back', 'resumed'] if 'primacy_' ~ step in variables -%}
  {%- set whole = variables['primacy_' ~ step] -%}
  {%- for result in whole.results | default([whole]) if result is failed or result is unreachable -%}
  {%- set said = result.stderr | default('') or result.stdout | default('') or result.module_stderr | default('') or result.msg | default('') or 'failed' -%}
  {%- set said = said | trim ~ (' If its clients still wait, run there: systemctl restart primacy-pooler@pgbouncer' if step == 'resumed' else '') -%}
  {%- set _ = lines.extend(said.splitlines() | map('regex_replace', '^', '' if step == 'released' else result.item | default(host) ~ ': ')) -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ lines | unique }}

# What the step that is registered as primacy_reporting_step has to say.
primacy_report: >-
  {%- set lines = [] -%}
  {%- for host in ansible_play_hosts_all -%}
  {%- set _ = lines.extend(hostvars[host][primacy_reporting_step].report | default([]) | map('regex_replace', '^', host ~ ': ')) -%}
  {%- endfor -%}
  {{ lines }}
