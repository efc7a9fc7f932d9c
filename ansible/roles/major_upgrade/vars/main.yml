---
primacy_looks: "{{ ansible_play_hosts_all | map('extract', hostvars, 'primacy_look') }}"
primacy_standbys: "{{ ansible_play_hosts_all | reject('eq', primacy_old_primary) }}"
primacy_clones: "{{ (clone | default('')).split(',') | select }}"
primacy_pgbouncers: "{{ primacy_cluster_hosts | select('in', groups['primacy_pgbouncer'] | default([])) }}"
primacy_new_text: "{{ lookup('ansible.builtin.template', role_path ~ '/../host/templates/primacy.yaml.j2') }}"

# What each standby has said when it stopped, with the host of its upstream.
primacy_stopped_standbys: >-
  {%- set found = {} -%}
  {%- for host in primacy_standbys -%}
  {%- set variables = hostvars[host] -%}
  {%- set _ = found.update({host: variables.primacy_converted.standby | combine({'upstream': variables.primacy_upstream_host})}) -%}
  {%- endfor -%}
  {{ found }}

# The failures so far. They are collected, because `rescue` would act neither on the other hosts nor for an unreachable one.
primacy_problems: >-
  {%- set lines = [] -%}
  {%- for host in ansible_play_hosts_all -%}
  {%- set variables = hostvars[host] -%}
  {%- for step in ['checked', 'flushed', 'released', 'prepared', 'held', 'stopped', 'converted', 'linked',
    'ready' if host == primacy_old_primary else 'started', 'switched', 'gone_back', 'resumed'] if 'primacy_' ~ step in variables -%}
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
