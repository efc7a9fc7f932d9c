#!/usr/bin/python
"""Starts systemd units, or lets them load their changed files."""

from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import Problem, is_active, is_started, require

DOCUMENTATION = """
module: load_units
short_description: Starts and enables units, or lets them load their changed files
description:
  - A handler would be forgotten if the playbook were interrupted. So a file records what each unit has loaded.
  - The first run restarts a unit in any case. A pooler has the package's configuration then, and no clients.
author: Primacy
options:
  units:
    description: The units, in the order in which they are loaded.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The name of the unit.
        type: str
        required: true
      on_change:
        description: How a running unit loads its files.
        type: str
        choices: [reload, restart]
        required: true
      files:
        description: The files that the unit reads.
        type: list
        elements: str
        required: true
"""

RETURN = """
actions:
  description: What was done, such as C(reload pgbouncer).
  type: list
"""


def load(name, on_change, files):
    """Returns what it has done, or nothing."""
    record = Path(f"/etc/primacy/.loaded-{name}")
    checksums = require("sha256sum", *files)
    if record.exists() and record.read_text() == checksums and is_started(name):
        return None
    verb = on_change if record.exists() and is_active(name) else "restart"
    require("systemctl", "enable", "--quiet", name)
    require("systemctl", verb, name)
    record.write_text(checksums)
    return f"{verb} {name}"


def main():
    unit = dict(name=dict(required=True), on_change=dict(required=True, choices=["reload", "restart"]), files=dict(type="list", elements="str", required=True))
    module = AnsibleModule(dict(units=dict(type="list", elements="dict", required=True, options=unit)))
    try:
        actions = [action for each in module.params["units"] if (action := load(**each))]
    except Problem as problem:
        module.fail_json(msg=str(problem))
    module.exit_json(changed=bool(actions), actions=actions)


if __name__ == "__main__":
    main()
