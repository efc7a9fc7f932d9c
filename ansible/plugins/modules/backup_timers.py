#!/usr/bin/python
"""Sets up or removes the systemd services and timers of the backups."""

import os
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import Problem, is_started, require, run

DOCUMENTATION = """
module: backup_timers
short_description: Sets up or removes the services and timers of the backups
description: It does the work of ten tasks, because each task on a host takes about a second.
author: Primacy
options:
  jobs:
    description:
      - Each job has a C(name), a C(description), a C(command), a C(schedule) or C(never), and the units that it runs C(after).
      - A job that takes a backup also has a command to run C(before). Without any job, all units C(primacy-backup-*) and the scripts are removed.
    type: list
    elements: dict
    required: true
  cluster:
    description: The name of the cluster.
    type: str
    default: ""
  scripts:
    description: The texts of C(is_primary.py), C(checkpoint.sql) and C(check-backups), by their names. The last gets the cluster's name as a suffix.
    type: dict
    default: {}
"""

RETURN = """
actions:
  description: What was done, or what a dry run would do.
  type: list
"""

UNITS = Path("/etc/systemd/system")
SCRIPTS = Path("/etc/primacy")
SERVICE = """\
# Written by Ansible, which overwrites changes.
[Unit]
Description={description} of {cluster}, if the primary is on this host
After={after}

[Service]
Type=oneshot
User=postgres
SyslogIdentifier=%N
ExecCondition=python3 -I /etc/primacy/is_primary.py
{preparation}ExecStart={command}
Nice=10
"""
# check-backups reads the directory and the file. It needs no D-Bus for that, and the file survives a reboot.
PREPARATION = """\
RuntimeDirectory=%N
StateDirectory=primacy-backup
ExecStartPre=touch %S/primacy-backup/{name}
ExecStartPre={before}
ExecStartPost=rm -f %S/primacy-backup/{name}
"""
TIMER = """\
# Written by Ansible, which overwrites changes.
[Unit]
Description={description} of {cluster}

[Timer]
OnCalendar={schedule}

[Install]
WantedBy=timers.target
"""


class Timers:
    def __init__(self, is_dry_run):
        self.is_dry_run = is_dry_run
        self.actions = []

    def set_up(self, jobs, cluster, scripts):
        for name, text in scripts.items():
            self._write(SCRIPTS / (f"{name}.{cluster}" if name == "check-backups" else name), text + "\n")

        stopped = []
        for job in jobs:
            preparation = PREPARATION.format(**job) if "before" in job else ""
            self._write(UNITS / f"primacy-backup-{job['name']}.service", SERVICE.format(cluster=cluster, preparation=preparation, **job))
            timer = UNITS / f"primacy-backup-{job['name']}.timer"
            if job["schedule"] == "never":
                self._remove(timer)
            else:
                self._write(timer, TIMER.format(cluster=cluster, **job))
                stopped += [] if is_started(timer.name) else [timer.name]

        self._reload()
        if stopped:
            self._systemctl("enable", "--now", *stopped)

    def remove_all(self):
        # The playbook looks for is_primary.py. It goes last, so that an interrupted removal is repeated.
        if (SCRIPTS / "is_primary.py").exists():
            for file in [*UNITS.glob("primacy-backup-*.timer"), *UNITS.glob("primacy-backup-*.service")]:
                self._remove(file)
            self._systemctl("daemon-reload")
            for file in [*SCRIPTS.glob("check-backups.*"), SCRIPTS / "checkpoint.sql"]:
                self._remove(file)
            self._remove(SCRIPTS / "is_primary.py")

    def _write(self, file, text):
        if not file.exists() or file.read_text() != text:
            self.actions.append(f"write {file}")
            if not self.is_dry_run:
                # The agent may run a script at any moment.
                draft = file.with_name(f".{file.name}.draft")
                draft.write_text(text)
                draft.chmod(0o755 if text.startswith("#!") else 0o644)
                draft.replace(file)

    def _remove(self, file):
        if file.exists():
            if file.suffix == ".timer":
                self._systemctl("disable", "--now", file.name)
            self.actions.append(f"remove {file}")
            if not self.is_dry_run:
                file.unlink()

    def _reload(self):
        if "=yes" in run("systemctl", "show", "--all", "--property", "NeedDaemonReload", "primacy-backup-*").stdout:
            self._systemctl("daemon-reload")

    def _systemctl(self, *arguments):
        self.actions.append(" ".join(["systemctl", *arguments]))
        if not self.is_dry_run:
            require("systemctl", *arguments)


def main():
    module = AnsibleModule(dict(jobs=dict(type="list", elements="dict", required=True), cluster=dict(default=""), scripts=dict(type="dict", default={})),
                           supports_check_mode=True)
    os.umask(0o022)
    timers = Timers(module.check_mode)
    try:
        if module.params["jobs"]:
            timers.set_up(**module.params)
        else:
            timers.remove_all()
    except Problem as problem:
        module.fail_json(msg=str(problem))
    module.exit_json(changed=bool(timers.actions), actions=timers.actions)


if __name__ == "__main__":
    main()
