"""The old or the new PostgreSQL server of this host."""

import functools
import json
import os
import re
import shlex
import shutil
from pathlib import Path

from .. import session
from .host import AS_POSTGRES, Problem, last_lines, read, rename, run

AGENT_STATE = Path("/var/lib/primacy/agent")
# Has the logs of pg_upgrade, and the sockets of servers that no client may reach.
WORK = Path("/var/lib/primacy/major-upgrade/work")
# A restore repeats the secrets of roles, subscriptions and user mappings. Its client still gets each error.
WITHOUT_LOGGING = "-c log_min_messages=panic -c log_min_error_statement=panic -c track_activities=off -c pg_stat_statements.track=none"
# It is no error if this host may not lower the score.
WITH_OOM_SCORE = ["sh", "-c", 'echo "$0" >/proc/self/oom_score_adj; exec "$@"']
# The variables come as input, because they may hold secrets, and must not reach a program of root.
WITH_VARIABLES = ["python3", "-I", "-c", "import json, os, sys; os.execve(sys.argv[1], sys.argv[1:], json.load(sys.stdin) or os.environ)"]
# pg_ctl sets these for its own version.
OF_PG_CTL = ("PGLOCALEDIR", "PGSYSCONFDIR")
FIRST_WITH_LOGIN_TRIGGERS = 17
FIRST_THAT_KEEPS_STATISTICS = 18


@functools.cache
def _read_version(programs):
    return int(re.search(r"\d+", run(programs / "postgres", "--version"))[0])


class Server:
    def __init__(self, section):
        """Takes the section agent.postgres of a host's file."""
        self.bin = Path(section["bin_dir"])
        self.data = Path(section["data_dir"])
        self.config_file = Path(section.get("config_file", self.data / "postgresql.conf"))
        self.hba_file = Path(section.get("hba_file", self.data / "pg_hba.conf"))
        self.wal_dir = section.get("wal_dir")
        self.user = section.get("admin", {}).get("user", "postgres")
        self.socket = section.get("admin", {}).get("socket", "/var/run/postgresql")
        self.port = section["listen"][0].rsplit(":", 1)[1]
        self.control_file = self.data / "global/pg_control"

    def version(self):
        return _read_version(self.bin)

    def build_session(self, options):
        """SQL_ASCII converts nothing. A conversion to UTF8 fails for some names and functions that a database may have."""
        return session.build_environment((self.data / "PG_VERSION").read_text(), options, encoding="SQL_ASCII")

    def client(self, program, *arguments, database="primacy", options="", text=""):
        return run(self.bin / program, *arguments, text=text, PGHOST=str(self.socket), PGPORT=self.port, PGUSER=self.user, PGDATABASE=database,
                   PGCONNECT_TIMEOUT="60", **self.build_session(options))

    def ask(self, sql, database="primacy"):
        return self.client("psql", "-XAtqc", sql, database=database)

    def column(self, sql, database="primacy"):
        return json.loads(self.ask(f"select to_json(array({sql}))", database))

    def databases(self):
        return self.column("select datname from pg_database where datallowconn")

    def sum_over_databases(self, sql):
        return sum(int(self.ask(sql, database) or 0) for database in self.databases())

    def control(self, name, data=None):
        return re.search(f"(?m)^{name}: *(.*)", run(self.bin / "pg_controldata", data or self.data))[1]

    def read_disabled_control(self, name):
        """Reads a copy of the renamed control file, so that the server stays unable to start."""
        (WORK / "global").mkdir(exist_ok=True)
        shutil.copy(self.control_file.with_suffix(".old"), WORK / "global/pg_control")
        return self.control(name, WORK)

    def tablespaces(self):
        return [link.resolve() for link in self.data.glob("pg_tblspc/*") if link.is_symlink()]

    def options(self, **settings):
        return " ".join("-c " + shlex.quote(f"{name}={value}") for name, value in dict(settings, config_file=self.config_file).items())

    def options_without_writers(self, **settings):
        """The option -b stops autovacuum, but not the workers of subscriptions and extensions, nor a trigger on the login of pg_dump."""
        if self.version() >= FIRST_WITH_LOGIN_TRIGGERS:
            settings["event_triggers"] = "off"
        return self.options(max_worker_processes=0, **settings)

    def read_setting(self, name):
        """Reads it from the files, so the server need not run."""
        return run(self.bin / "postgres", "-C", name, "-D", self.data, "-c", f"config_file={self.config_file}")

    def runs(self):
        return self._find_pid() is not None

    def was_last_started_for_clients(self):
        """pg_upgrade and start_closed use the option -b."""
        options = read(self.data / "postmaster.opts")
        return options != "" and '"-b"' not in options

    def read_process(self) -> dict:
        """Returns what `start` needs to run a server as the agent has run this one."""
        process = Path("/proc", self._find_pid() or "0")
        try:
            entries = [entry.partition("=") for entry in os.fsdecode((process / "environ").read_bytes()).split("\0")]
        except PermissionError:  # the server has another group, or capabilities
            return dict(variables={}, oom_score=0)
        return dict(variables={name: value for name, _, value in entries if name and name not in OF_PG_CTL}, oom_score=int(read(process / "oom_score_adj")))

    def start(self, process: dict) -> None:
        # In a scope of its own, it outlasts the SSH session. At a shutdown of the host, the agent can switch over first.
        scope = ["systemd-run", "--scope", "--quiet", "--description=PostgreSQL", "--property=Before=primacy-agent.service",
                 "--property=After=network.target", f"--property=RequiresMountsFor={self.data}", "--property=OOMPolicy=continue"]
        self._start([*scope, *WITH_OOM_SCORE, process["oom_score"], *AS_POSTGRES, *WITH_VARIABLES], self.options(), AGENT_STATE / "postgresql.log",
                    json.dumps(process["variables"]))

    def start_closed(self, **settings):
        self._start(AS_POSTGRES, "-b " + self.options_without_writers(listen_addresses="", unix_socket_directories=WORK, **settings), WORK / "trial.log")

    def _start(self, prefix: list, options: str, log: Path, text: str = "") -> None:
        begin = log.stat().st_size if log.exists() else 0
        try:
            run(*prefix, self.bin / "pg_ctl", "start", "-s", "-t", 3600, "-D", self.data, "-l", log, "-o", options, root=True, text=text)
        except Problem as problem:
            said = log.read_bytes()[begin:].decode(errors="replace") if log.exists() else ""
            raise Problem(f"PostgreSQL {self.version()} does not start:\n{last_lines(said) or problem}") from problem

    def stop(self, mode="fast"):
        if pid := self._find_pid():
            unit = self._own_unit(pid)
            run(self.bin / "pg_ctl", "stop", "-s", "-t", 120, "-m", mode, "-D", self.data)
            if unit:  # it might start the server again, or stop the one of pg_upgrade
                run("systemctl", "stop", "--", unit, root=True)

    @staticmethod
    def _own_unit(pid):
        """An adopted server may still run in its former unit."""
        unit = re.search(r"(?m)/([^/\n]+\.service)$", read(Path("/proc", pid, "cgroup")))
        return unit[1] if unit and run("systemctl", "show", "--property=MainPID", "--value", "--", unit[1], root=True) == pid else None

    def _find_pid(self):
        # After a restart of the host, the number may be another process's. postgres can also write any number there.
        pid = read(self.data / "postmaster.pid").split("\n")[0]
        return pid if pid.isdigit() and read(Path("/proc", pid, "comm")).strip() in ("postgres", "postmaster") else None

    def disable(self):
        """Makes every start fail, in the same way as pg_upgrade does."""
        if self.control_file.exists():
            rename(self.control_file, self.control_file.with_suffix(".old"))

    def enable(self):
        if not self.control_file.exists():
            rename(self.control_file.with_suffix(".old"), self.control_file)
