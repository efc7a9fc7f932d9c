---
# For each database, a role with which the playbook can log in: its owner, or else the first one. PgBouncer must know it.
primacy_logins: >-
  {%- set logins = [] -%}
  {%- set users = primacy_roles | selectattr('password', 'defined') | rejectattr('password', 'match', 'SCRAM-SHA-256[$]') | map(attribute='name') -%}
  {%- set auth_file = hostvars[primacy_first_host].primacy_catalog.stdout | default(none) -%}
  {%- set users = users if auth_file is none else users | select('in', auth_file | regex_findall('(?m)^"(.*)" "') | map('replace', '""', '"')) -%}
  {%- for database in primacy_databases if users -%}
  {%- set _ = logins.append({'database': database.name, 'user': database.owner if database.owner | default('') in users else users[0]}) -%}
  {%- endfor -%}
  {{ logins }}
