"""Holds the clients of this host's PgBouncer."""

import contextlib
import csv
import functools
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .host import Problem, as_root, read, require, run, write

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

    def ask(self, command, seconds=SECONDS):
        rows = run("timeout", seconds, "psql", "-Xw", "--csv", "-h", self.socket, "-p", self.port, "-U", "pgbouncer", "-c", command, "pgbouncer")
        return list(csv.DictReader(rows.splitlines()))

    def pause(self, seconds):
        """Lets clients wait for at least so long without an error."""
        self._refuse_shorter_overrides(seconds)
        raised = self._raise_timeouts(seconds)
        deadline = time.monotonic() + SECONDS
        with ThreadPoolExecutor(len(self.names) + 1) as threads:
            while busy := self._list_busy():
                require(time.monotonic() < deadline, f"PgBouncer has not paused {min(busy)} within {SECONDS} s. Look for a long transaction in pg_stat_activity.")
                list(threads.map(self._ask_for_pause, busy))
        self._set(raised)  # until the pause, a move of the readers may have reloaded PgBouncer

    def _list_busy(self) -> set[str]:
        """Sessions and replication clients would not end by themselves. They are cut, as in a switchover."""
        unpaused = {row["name"] for row in self.ask("SHOW DATABASES") if row["paused"] != "1"}
        sessions = {(pool["database"], pool["user"]) for pool in self.ask("SHOW POOLS") if pool["pool_mode"] == "session"}
        in_transaction = {
            server["database"]
            for server in self.ask("SHOW SERVERS")
            if server["link"] and server.get("replication", "none") == "none" and (server["database"], server["user"]) not in sessions
        }
        return (unpaused | in_transaction) & set(self.names)

    def _ask_for_pause(self, name: str) -> None:
        with contextlib.suppress(Problem):  # PAUSE answers only when the sessions have ended too
            self.ask(f'PAUSE "{name}"', seconds=1)

    def _refuse_shorter_overrides(self, seconds: int) -> None:
        """From PgBouncer 1.26 on, a database or a user can have a timeout that the console can neither show nor raise."""
        main = next(row["value"] for row in self.ask("SHOW CONFIG") if row["key"] == "conffile")
        for file in (main, self.databases):
            for name, value in re.findall(r"(?m)^ *([^;#\s=]+) *=.*\bquery_wait_timeout *= *'?(\d+)", run("cat", file)):
                require(not 0 < int(value) < seconds, f"The query_wait_timeout of {name} in {file} would cut clients that wait for the upgrade. Remove it, and reload PgBouncer.")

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
        raised = dict.fromkeys(short, seconds)
        self._set(raised)
        return raised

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
