#!/usr/bin/python3 -I
"""Tells the primary's agent when the newest backup ended, and whether one is missing.

The repository and the timers' schedules decide, because they are the same after a failover or a reboot.
The files of the units only show sooner that a run on this host has failed, or still runs.
"""

from __future__ import annotations

import calendar
import json
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

UNITS = Path("/etc/systemd/system")
# A unit has a directory in RUNNING while it runs, and a file in BEGUN from its start until its next success.
RUNNING = Path("/run")
BEGUN = Path("/var/lib/primacy-backup")
NAMES = {"full": "full", "diff": "differential"}
# The status of a repository that `pgbackrest info` cannot read.
UNREADABLE = 99
# A timer may fire a minute late, and the clock of a repository host may be behind.
START_DELAY = 300
MAX_CLOCK_SKEW = 60
MIN_RUN_TIMEOUT = 24 * 3600


@dataclass(frozen=True)
class Job:
    kind: str
    scheduled_since: float
    running_since: float
    failed_at: float


def read_mtime(path: Path) -> float:
    """Returns 0 for a missing file."""
    try:
        return path.stat().st_mtime
    except FileNotFoundError:
        return 0


def read_job(kind: str) -> Job:
    begun = read_mtime(BEGUN / kind)
    running_since = read_mtime(RUNNING / f"primacy-backup-{kind}")
    # The run may have succeeded since the first look.
    has_failed = not running_since and begun == read_mtime(BEGUN / kind)
    # Nothing was due before the playbook set this up.
    scheduled_since = max(read_mtime(UNITS / f"primacy-backup-{kind}.{unit}") for unit in ("service", "timer"))
    return Job(kind, scheduled_since, running_since, begun if has_failed else 0)


def find_due_time(kind: str, after: float) -> float | None:
    timer = UNITS / f"primacy-backup-{kind}.timer"
    if not timer.exists():
        return None
    schedules = re.findall(r"(?m)^OnCalendar=(.+)$", timer.read_text())
    answer = subprocess.run(["systemd-analyze", "calendar", f"--base-time=@{after:.0f}", "--", *schedules], capture_output=True, text=True, check=True)
    times = re.findall(r"(?m)(?:Next elapse|\(in UTC\)): \w+ (\S+ \S+) (?:UTC|GMT)$", answer.stdout)
    return min((calendar.timegm(time.strptime(each, "%Y-%m-%d %H:%M:%S")) for each in times), default=None)


def format_time(seconds: float) -> str:
    return time.strftime("%a %Y-%m-%d %H:%M %Z", time.localtime(seconds))


def find_problem(job: Job, is_full_running: bool, backups: list[dict], now: float) -> str | None:
    name, unit = NAMES[job.kind], f"primacy-backup-{job.kind}"
    times = [each["timestamp"] for each in backups if job.kind != "full" or each["type"] == "full"]
    if job.running_since:
        timeout = max([MIN_RUN_TIMEOUT, *(2 * (each["stop"] - each["start"]) for each in times)])
        if now - job.running_since > timeout:
            return f"the {name} backup has been running since {format_time(job.running_since)}, and may hang; on that host, see: journalctl -u {unit}"
        return None
    if is_full_running:
        return None

    ended = max((each["stop"] for each in times), default=0)
    effect = "so a restore needs an older one, and takes longer" if backups else "so the data could not be restored"
    remedy = f"see: journalctl -u {unit}; then, on the primary's host: systemctl start --no-block {unit}"
    if job.failed_at > ended:
        return f"the {name} backup of {format_time(job.failed_at)} has failed, {effect}; on that host, {remedy}"
    due = find_due_time(job.kind, max(job.scheduled_since, ended + MAX_CLOCK_SKEW))
    if due and now > due + START_DELAY:
        return f"the {name} backup that was due on {format_time(due)} is not in the repository, {effect}; on the host that was primary then, {remedy}"
    return None


def check(stanza_name: str, now: float) -> list[str]:
    # The jobs come first, so that a backup that ends meanwhile is seen in one of the two places.
    full, diff = map(read_job, NAMES)
    command = ["pgbackrest", f"--stanza={stanza_name}", "--repo=1", "info"]
    info = subprocess.run([*command, "--output=json", "--log-level-console=off"], capture_output=True, text=True, errors="replace", check=False)
    stanza = None if info.returncode else json.loads(info.stdout, strict=False)[0]
    if not stanza or stanza["status"]["code"] == UNREADABLE:
        return [f"problem: pgBackRest cannot read the repository, so a restore may not work; on that host, run as postgres: {' '.join(command)}"]

    # The backups from before a major upgrade have kept the schedule, but do not restore this database.
    ends = [each["timestamp"]["stop"] for each in stanza["backup"] if each["database"]["id"] == stanza["db"][-1]["id"]]
    lines = [str(max(ends))] if ends else []
    problem = find_problem(full, False, stanza["backup"], now) or find_problem(diff, bool(full.running_since), stanza["backup"], now)
    return lines + ([f"problem: {problem}"] if problem else [])


if __name__ == "__main__":
    print("\n".join(check(sys.argv[1], time.time())))
