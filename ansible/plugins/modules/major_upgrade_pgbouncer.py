#!/usr/bin/python
"""Holds the clients of this host's PgBouncer during a major upgrade, or lets them go on."""

import csv
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.major_upgrade.host import Problem, read, run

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
"""

ADAPTER = Path("/etc/primacy/pooler-pgbouncer.env")
SECONDS = 10


class PgBouncer:
    def __init__(self, directory, port, databases):
        self.socket, self.port = directory, port
        self.names = re.findall(r"(?m)^([\w-]+) *=", read(Path(databases)))

    def runs(self):
        return f"/.s.PGSQL.{self.port}\n" in read(Path("/proc/net/unix"))

    def ask(self, command):
        rows = run("timeout", SECONDS, "psql", "-Xw", "--csv", "-h", self.socket, "-p", self.port, "-U", "pgbouncer", "-c", command, "pgbouncer")
        return list(csv.DictReader(rows.splitlines()))

    def pause(self):
        # Sessions would not end by themselves. They are cut, as in a switchover.
        sessions = {pool["database"] for pool in self.ask("SHOW POOLS") if pool["pool_mode"] == "session" and pool["cl_active"] != "0"}
        with ThreadPoolExecutor(len(self.names) + 1) as threads:  # each PAUSE answers only when its database is idle
            list(threads.map(self._drain, set(self.names) - sessions))

    def _drain(self, name):
        try:
            self.ask(f'PAUSE "{name}"')
        except Problem as problem:
            raise Problem(f"PgBouncer has not paused {name} within {SECONDS} s. Look for a long transaction in pg_stat_activity. ({problem})") from problem

    def resume(self):
        for database in self.ask("SHOW DATABASES"):
            if database["name"] in self.names and database["paused"] == "1":
                self.ask(f'RECONNECT "{database["name"]}"')  # otherwise it goes on announcing the old server_version
                self.ask(f'RESUME "{database["name"]}"')


def main():
    module = AnsibleModule(dict(paused=dict(type="bool", required=True)))
    adapter = re.search(r"--socket (\S+)/\.s\.PGSQL\.(\d+) --databases (\S+)", read(ADAPTER))
    try:
        if not adapter or not (pgbouncer := PgBouncer(*adapter.groups())).runs():
            module.warn("A host of the group primacy_pgbouncer runs no PgBouncer of the playbook site, so it holds no clients.")
        elif module.params["paused"]:
            pgbouncer.pause()
        else:
            pgbouncer.resume()
    except (Problem, OSError) as problem:
        module.fail_json(msg=str(problem))
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
