---
# For each database, a role with which the playbook can log in: its owner, or else the first one.
primacy_logins: >-
  {%- set logins = [] -%}
  {%- set users = primacy_roles | selectattr('password', 'defined') | rejectattr('password', 'match', 'SCRAM-SHA-256[$]') | map(attribute='name') -%}
  {%- for database in primacy_databases if users -%}
  {%- set _ = logins.append({'database': database.name, 'user': database.owner if database.owner | default('') in users else users[0]}) -%}
  {%- endfor -%}
  {{ logins }}
