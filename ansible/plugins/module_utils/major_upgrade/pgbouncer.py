"""Holds the clients of this host's PgBouncer."""

import csv
import functools
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .host import Problem, as_root, read, run, write

# Each of them gives a waiting client an error.
TIMEOUTS = ("query_wait_timeout", "query_timeout", "client_login_timeout")
FORMER_TIMEOUTS = Path("/run/primacy-pgbouncer-timeouts.json")
SECONDS_FOR_HELD_CLIENTS = 30
SECONDS = 10


class PgBouncer:
    def __init__(self, directory, port, databases):
        self.socket, self.port, self.databases = directory, port, databases

    @functools.cached_property
    def names(self):
        return re.findall(r"(?m)^([\w-]+) *=", run("cat", self.databases))  # as postgres, who owns that directory

    def runs(self):
        return f"/.s.PGSQL.{self.port}\n" in read(Path("/proc/net/unix"))

    def ask(self, command):
        rows = run("timeout", SECONDS, "psql", "-Xw", "--csv", "-h", self.socket, "-p", self.port, "-U", "pgbouncer", "-c", command, "pgbouncer")
        return list(csv.DictReader(rows.splitlines()))

    def pause(self, seconds):
        """Lets clients wait for at least so long without an error."""
        self._raise_timeouts(seconds)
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
        self._restore_timeouts()

    def _raise_timeouts(self, seconds):
        short = {row["key"]: row["value"] for row in self.ask("SHOW CONFIG") if row["key"] in TIMEOUTS and 0 < float(row["value"]) < seconds}
        with as_root():
            write(FORMER_TIMEOUTS, json.dumps(short), 0o644)
        self._set(dict.fromkeys(short, seconds))

    def _restore_timeouts(self):
        """Waits until the held clients have got a server, because their time in the pause counts."""
        resumed = time.monotonic()
        while time.monotonic() - resumed < min(self._read_longest_wait(), SECONDS_FOR_HELD_CLIENTS):
            time.sleep(0.1)
        self._set(json.loads(read(FORMER_TIMEOUTS) or "{}"))
        with as_root():
            FORMER_TIMEOUTS.unlink(missing_ok=True)

    def _read_longest_wait(self):
        return max((int(pool["maxwait"]) for pool in self.ask("SHOW POOLS") if pool["database"] in self.names), default=0)

    def _set(self, settings):
        for name, value in settings.items():
            self.ask(f"SET {name} = '{value}'")
