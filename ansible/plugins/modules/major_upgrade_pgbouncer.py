#!/usr/bin/python
"""Holds the clients of this host's PgBouncer during a major upgrade, or lets them go on."""

import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.major_upgrade.host import Problem, read
from ..module_utils.major_upgrade.pgbouncer import PgBouncer

DOCUMENTATION = """
module: major_upgrade_pgbouncer
short_description: Pauses or resumes PgBouncer for the playbook major_upgrade
description: Concerns the databases of the adapter, which leaves a pause alone that it has not made.
author: Primacy
options:
  paused:
    description: Whether clients are to wait.
    type: bool
    required: true
  seconds:
    description: Shorter timeouts for waiting clients are raised to this, until the pause ends.
    type: int
    default: 0
"""

ADAPTER = Path("/etc/primacy/pooler-pgbouncer.env")


def main():
    module = AnsibleModule(dict(paused=dict(type="bool", required=True), seconds=dict(type="int", default=0)))
    adapter = re.search(r"--socket (\S+)/\.s\.PGSQL\.(\d+) --databases (\S+)", read(ADAPTER))
    try:
        if not adapter or not (pgbouncer := PgBouncer(*adapter.groups())).runs():
            module.warn("A host of the group primacy_pgbouncer runs no PgBouncer of the playbook site, so it holds no clients.")
        elif module.params["paused"]:
            pgbouncer.pause(module.params["seconds"])
        else:
            pgbouncer.resume()
    except (Problem, OSError) as problem:
        module.fail_json(msg=str(problem))
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
