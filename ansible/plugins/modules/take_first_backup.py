#!/usr/bin/python
"""Takes the first full backup of a cluster."""

import shlex
import time

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import Problem, run, run_as_postgres

DOCUMENTATION = """
module: take_first_backup
short_description: Starts the unit primacy-backup-full on the primary's host, and waits for a while
description: In its unit, the backup outlasts the playbook. A second start joins the one that runs.
author: Primacy
options:
  cluster:
    description: The name of the cluster, and of its stanza.
    type: str
    required: true
  psql:
    description: The command that opens a superuser's session. Its words may be quoted as for a shell.
    type: str
    required: true
  seconds:
    description: How long the task waits for the backup.
    type: int
    required: true
"""

RETURN = """
is_running:
  description: Whether the backup had not ended after I(seconds).
  type: bool
"""

UNIT = "primacy-backup-full"
TIMED_OUT = 124


def take_backup(cluster, psql, seconds):
    """Returns whether the backup is still running."""
    if run_as_postgres(*shlex.split(psql), "-c", "show archive_mode").stdout.strip() == "off":
        raise Problem("There is no backup yet, because archive_mode needs a restart of PostgreSQL, which includes a switchover. "
                      f"Run `primacy restart {cluster} --rolling`, and then the playbook again.")

    begun = int(time.time())
    if run("timeout", seconds, "systemctl", "start", UNIT).returncode == TIMED_OUT:
        return True
    if "full backup:" not in run_as_postgres("pgbackrest", f"--stanza={cluster}", "info").stdout:
        log = run("journalctl", "--unit", UNIT, "--since", f"@{begun}", "--output", "cat", "--lines", "12").stdout
        raise Problem(f"The first backup has failed. Remove the cause, and run the playbook again. The log says: {' / '.join(log.splitlines())}")
    return False


def main():
    module = AnsibleModule(dict(cluster=dict(required=True), psql=dict(required=True), seconds=dict(type="int", required=True)))
    try:
        module.exit_json(changed=True, is_running=take_backup(**module.params))
    except Problem as problem:
        module.fail_json(msg=str(problem))


if __name__ == "__main__":
    main()
