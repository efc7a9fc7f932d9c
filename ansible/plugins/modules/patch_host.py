#!/usr/bin/python
"""Does the steps of the playbook patch that concern only one host."""

import contextlib
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: patch_host
short_description: Updates packages and drains poolers for the playbook patch
description: Each step can be repeated.
author: Primacy
options:
  step:
    description: What to do.
    type: str
    required: true
  run:
    description: The name of this run of the playbook. After its step take_over, the host refuses the steps of other runs.
    type: str
    required: true
  ports:
    description: The ports to drain, each with the other hosts that serve it.
    type: dict
  units:
    description: The systemd units that must run at the end.
    type: list
    elements: str
  seconds:
    description: How long the step waits.
    type: int
"""

# Exists from the beginning of a round until this host is healthy again.
UNFINISHED = Path("/var/lib/primacy/patch-unfinished")
# An older round was abandoned. It must not keep next month's updates from the other hosts.
LONGEST_ROUND = 7 * 24 * 3600
# Names the only run that may act here. Unlike a lock, it works between machines, and a killed run need not release it.
NEWEST_RUN = Path("/var/lib/primacy/patch-run")
TABLE = "inet primacy_drain"
# If the playbook is killed, the kernel admits clients again so long after the drain.
SECONDS_UNTIL_REBOOT = 180
BACKUPS = re.compile(r"(\S*/)?(pgbackrest( .*)? backup(:\w+)?( |$)|wal-g .*backup-push|barman-cloud-backup |pg_basebackup |pg_dump(all)?( |$)"
                     r"|rsync --server --sender|postgres: .*walsender .*sending backup)")
# A backup that hangs still sends keepalives, and writes to its log.
MIN_PROGRESS_BYTES = 1 << 20
# With SYSTEMD_OFFLINE, systemctl ignores the restarts in the packages' scripts. Unlike policy-rc.d, it leaves nothing behind.
WITHOUT_RESTARTS = dict(SYSTEMD_OFFLINE="1", NEEDRESTART_SUSPEND="1", DEBIAN_FRONTEND="noninteractive", UCF_FORCE_CONFFOLD="1")


class Problem(Exception):
    """Ends a step. Its text is for the operator."""


def run(*command, good=(0,), **variables):
    """Returns the output of a program. The program goes on if the connection to this host breaks."""
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        code = subprocess.call(command, env=dict(os.environ, LC_ALL="C.UTF-8", **variables), stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                               start_new_session=True)
        output.seek(0)
        text = output.read()
    if code not in good:
        lines = [line for line in text.splitlines() if not line.startswith("Running in chroot")]
        errors = [line for line in lines if re.search(r"(?i)error|fail|^E:", line)] or lines
        raise Problem(f"{command[0]} has failed: {' '.join(errors[-12:])}.")
    return text


def read(path):
    with contextlib.suppress(OSError):
        return Path(path).read_text(errors="replace")
    return ""


def list_held_packages():
    """Primacy has its own playbook. pgBackRest archives nothing if its repository host has another version."""
    files = [Path("/etc/pgbackrest.conf"), *Path("/etc/pgbackrest").glob("**/*.conf")]
    return ["primacy"] + ["pgbackrest"] * any(re.search(r"(?m)^repo\d*-host *=", read(file)) for file in files)


class Apt:
    UPGRADE = ("upgrade", "--with-new-pkgs")  # a new kernel is a new package; this never removes one

    def _run(self, *arguments):
        # The package postgresql would bring the next major version, which may start a server of its own.
        majors = [f"postgresql-{major}" for major in range(10, 50) if not Path(f"/usr/lib/postgresql/{major}/bin/postgres").exists()]
        with tempfile.NamedTemporaryFile("w") as pins:
            pins.write(f"Package: {' '.join(list_held_packages() + majors)}\nPin: version *\nPin-Priority: -1\n\n{read('/etc/apt/preferences')}")
            pins.flush()
            return run("apt-get", "-qy", "-o", "Dir::Etc::Preferences=" + pins.name, "-o", "DPkg::Lock::Timeout=300",
                       "-o", "DPkg::Options::=--force-confold", *arguments, **WITHOUT_RESTARTS)

    def _is_update_locked(self):
        """Fetches the package lists. apt does not wait for their lock, which its daily timer takes too."""
        try:
            self._run("update", "--error-on=any")
            return False
        except Problem as problem:
            if "Could not get lock" not in str(problem):
                raise
            return True

    def list_updates(self):
        if await_none(self._is_update_locked, 300):
            raise Problem("Another program keeps apt's package lists locked.")
        return sorted(set(re.findall(r"(?m)^(?:Inst|Conf) (\S+)", self._run(*self.UPGRADE, "--simulate"))))

    def download(self):
        self._run(*self.UPGRADE, "--download-only")

    def update(self):
        self._run(*self.UPGRADE)

    def install(self, name):
        self._run("install", "--no-remove", name)

    def read_last_change(self):
        return max(file.stat().st_mtime for file in Path("/var/lib/dpkg/info").glob("*.list"))


class Dnf:
    """PostgreSQL's RPMs have the major version in their names, so no update brings another."""

    def _run(self, *arguments, good=(0,)):
        return run("dnf", "-qy", "--exclude=" + ",".join(list_held_packages()), *arguments, good=good, **WITHOUT_RESTARTS)

    def list_updates(self):
        return sorted(set(re.findall(r"(?m)^(\S+)\.\w+\s+\d\S*\s+\S+ *$", self._run("check-update", "--refresh", good=(0, 100)))))

    def download(self):
        self._run("upgrade", "--downloadonly")

    def update(self):
        self._run("upgrade")

    def install(self, name):
        self._run("install", name)

    def read_last_change(self):
        return max(map(int, re.findall(r"(?m)^\d+$", run("rpm", "--query", "--all", "--queryformat", "%{INSTALLTIME}\n"))))


def find_packages():
    return Apt() if shutil.which("apt-get") else Dnf()


def take_over(module):
    NEWEST_RUN.parent.mkdir(mode=0o755, exist_ok=True)
    NEWEST_RUN.write_text(module.params["run"])
    return admit(module)  # the earlier run may have drained this host


def require_newest_run(module):
    if (newest := read(NEWEST_RUN)) != module.params["run"]:
        raise Problem(f"Another run has taken over the round ({newest}), so this one stops. Run the playbook again only when that one has ended.")


def look(module):
    packages = find_packages()
    updates = packages.list_updates()
    if updates and not module.check_mode:
        packages.download()
    started = read("/proc/1/stat").split()[21]
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + int(started) / os.sysconf("SC_CLK_TCK")
    return dict(updates=updates,
                is_due=bool(updates) or packages.read_last_change() > booted or Path("/run/reboot-required").exists(),
                is_unfinished=UNFINISHED.exists() and time.time() - UNFINISHED.stat().st_mtime < LONGEST_ROUND,
                boot=[read("/proc/sys/kernel/random/boot_id").strip(), started])


def begin(_):
    UNFINISHED.touch()
    return dict(changed=True)


def await_none(find, seconds):
    """Returns what is left when the time is over."""
    deadline = time.monotonic() + seconds
    while (found := find()) and time.monotonic() < deadline:
        time.sleep(2)
    return found


def measure_backups():
    """Returns the bytes that each backup has read and written. Names no arguments, because they may contain passwords."""
    # A verification runs on a node that the managers choose, so patch_cluster waits for it.
    units = run("systemctl", "list-units", "--plain", "--no-legend", "--state=activating", "primacy-backup-full.service", "primacy-backup-diff.service")
    return {line.split()[0]: 0 for line in units.splitlines()} | {
        f"process {process.name}": sum(map(int, re.findall(r"(?m)^[rw]char: (\d+)", read(process / "io"))))
        for process in Path("/proc").glob("[0-9]*") if BACKUPS.match(read(process / "cmdline").replace("\0", " "))}


def await_backups(module):
    """The seconds count from the last progress of a backup."""
    seconds, before, since = module.params["seconds"], {}, time.monotonic()
    while running := measure_backups():
        require_newest_run(module)
        if any(done - before.get(name, 0) >= MIN_PROGRESS_BYTES for name, done in running.items()):
            before, since = running, time.monotonic()
        if time.monotonic() - since >= seconds:
            advice = f"It has copied nothing for {seconds} s. Raise primacy_wait_timeout, or end it if its checkpoint is over." if seconds else "Wait for its end."
            raise Problem(f"A backup still runs ({next(iter(running))}), and a reboot would abort it. {advice}")
        time.sleep(2)
    require_newest_run(module)
    return {}


def update(_):
    find_packages().update()
    return dict(changed=True)


def is_open(host, port):
    with contextlib.suppress(OSError), socket.create_connection((host, port), timeout=3):
        return True
    return False


def require_other_poolers(ports):
    for port, hosts in ports.items():
        if not any(is_open(host, port) for host in hosts):
            admit(None)
            raise Problem(f"This host reaches no other pooler on port {port}, so its own stays open. Look at {' and '.join(hosts)}, and at the firewall.")


def list_clients(module):
    ports = module.params["ports"]
    require_newest_run(module)
    require_other_poolers(ports)
    return run("ss", "--no-header", "--tcp", "--numeric", "state", "established", " or ".join(f"sport = :{port}" for port in ports)).splitlines()


def drain(module):
    """Lets the kernel refuse new connections. After the error message of PgBouncer's own DISABLE, libpq would not try its next host."""
    for program, package in (("nft", "nftables"), ("ss", "iproute2" if shutil.which("apt-get") else "iproute")):
        if not shutil.which(program):
            find_packages().install(package)
    seconds, ports = module.params["seconds"], module.params["ports"]
    require_newest_run(module)  # the installation may have outlasted a killed run
    require_other_poolers(ports)
    run("nft", f"""table {TABLE} {{
        set ports {{ type inet_service; timeout {seconds + SECONDS_UNTIL_REBOOT}s; elements = {{ {', '.join(map(str, ports))} }}; }}
        chain input {{ type filter hook input priority -10; tcp dport @ports tcp flags & (syn | ack) == syn reject with tcp reset; }}
        }}""")
    if clients := await_none(lambda: list_clients(module), seconds):
        module.warn(f"The reboot cuts {len(clients)} connections to the pooler on {os.uname().nodename}. "
                    "To avoid that, set drain_seconds above the time for which applications keep a connection.")
    return dict(changed=True)


def confirm(module):
    require_other_poolers(module.params["ports"])
    return await_backups(module)


def admit(_):
    if shutil.which("nft") and TABLE in run("nft", "list", "tables", good=(0, 1, 3)):
        run("nft", "delete table " + TABLE)
    return {}


def end(module):
    for unit in module.params["units"]:
        if run("systemctl", "is-active", unit, good=(0, 3, 4)).strip() != "active":
            raise Problem(f"{unit} does not run, so the round stops here. See: journalctl -u {unit}")
    UNFINISHED.unlink(missing_ok=True)
    return dict(changed=True)


def main():
    steps = {step.__name__: step for step in (take_over, look, begin, await_backups, update, drain, confirm, admit, end)}
    module = AnsibleModule(dict(step=dict(required=True, choices=list(steps)), units=dict(type="list", elements="str"), seconds=dict(type="int"),
                                ports=dict(type="dict"), run=dict(required=True)), supports_check_mode=True)
    try:
        if module.params["step"] != "take_over" and not module.check_mode:
            require_newest_run(module)
        module.exit_json(**steps[module.params["step"]](module))
    except (Problem, OSError) as problem:
        module.fail_json(msg=str(problem))


if __name__ == "__main__":
    main()
