"""Runs the steps of the playbook major_upgrade on a primary and a standby. UpgradeStepsIT starts it in a container, which it changes."""

import contextlib
import os
import shutil
import subprocess
import time
import unittest
from pathlib import Path

from module_utils.major_upgrade import archive, steps
from module_utils.major_upgrade.host import Problem, as_root, become_postgres, delete, make_directory, read, run, write
from module_utils.major_upgrade.pgbouncer import PgBouncer
from module_utils.major_upgrade.server import AGENT_STATE, WORK, Server

OLD, NEW = next(Path("/usr/lib/postgresql").glob("*/bin")), Path("/opt/postgresql-18/bin")
ROOT = Path("/var/lib/postgresql/test")
TEMPLATE = ROOT.with_name("template")
CATALOGS = f"{ROOT}/catalogs.zip"
PORTS = dict(primary=5001, standby=5002, publisher=5003)
# A container may only raise the score.
OF_AGENT = dict(variables=dict(PATH="/usr/bin:/bin", ARCHIVE_KEY="it's\n$secret=\udcff"), oom_score=7)
# Root must not get the variables of postgres, and every user can read arguments.
SYSTEMD_RUN = """! echo "$* $(env)" | grep ARCHIVE_KEY && while [ "${1#--}" != "$1" ]; do shift; done && exec "$@" """
FOUND_BY_INDEX = "set enable_seqscan = off; select count((select 1 from public.t where i = k)) from generate_series(1, 200) k"
# In GBK, the second byte of the character c is a backslash, which makes a quote of the text behind it in JSON.
# The second table has the name that is left before that quote. The function cannot be converted to UTF8.
HOSTILE_OWNER = r"""
    \set ON_ERROR_STOP on
    create role owner;
    create database owned owner owner template template0 encoding UTF8 locale 'C';
    create database bytes owner owner template template0 encoding SQL_ASCII locale 'C';
    \connect bytes
    do $$ begin execute E'create function public.f() returns text language sql return \'\xff\''; end $$;
    \connect owned
    set role owner;
    select convert_from('\x815c', 'GBK') as c, convert_from('\xefbfbdc3a9efbfbd', 'GBK') as rest \gset
    select :'c' || 'u00e9' || :'c' || 'u0022;create table public.x as select user--' as name \gset
    create table public.:"name" as select 1 a, 2 b;
    create table public.:"rest" ();
    create statistics public.s on a, b from public.:"name";
    alter database owned set client_encoding = GBK;
    alter database bytes set role = owner;
"""


def setUpModule():
    # The container runs neither systemd nor an agent. The file for check-config belongs to postgres, and names a program.
    for name, text in {"systemctl": "", "primacy": '[ "$(id -u)" != 0 ]', "systemd-run": SYSTEMD_RUN}.items():
        write(Path("/usr/local/bin", name), f"#!/bin/sh\n{text}\n", 0o755)
    make_directory(steps.HOST_FILE.parent, 0o755)
    steps.HOST_FILE.touch()
    become_postgres()
    for directory in AGENT_STATE, steps.HOME, TEMPLATE:
        make_directory(directory, 0o755)
    (AGENT_STATE / "observed").touch()
    run(OLD / "initdb", "--no-sync", "--auth=trust", "--data-checksums", "--wal-segsize=1", TEMPLATE)


def build_section(node, programs=OLD):
    return dict(bin_dir=str(programs), data_dir=f"{ROOT}/{node}-{'old' if programs == OLD else 'new'}", listen=[f"localhost:{PORTS[node]}"],
                admin=dict(socket="/tmp"))


def wrap(program, script):
    """Returns the new version's programs, with a script in the place of one. It finds the real one in $real."""
    programs = ROOT / "bin"
    programs.mkdir()
    for file in NEW.iterdir():
        (programs / file.name).symlink_to(file)
    write(programs / program, f'#!/bin/bash -e\nreal={NEW / program}\n[[ "$*" != *--check* ]] || exec $real "$@"\n{script}\n', 0o755)
    return programs


class Upgrade(unittest.TestCase):
    def setUp(self):
        make_directory(ROOT)
        self.addCleanup(delete, ROOT)
        self.old = self.create("primary", "shared_preload_libraries = pg_prewarm")
        self.old_standby = Server(build_section("standby"))
        source = f"host=/tmp port={self.old.port} application_name=standby"
        run(OLD / "pg_basebackup", "-NRC", "--slot=standby", "--checkpoint=fast", "-d", source, "-D", self.old_standby.data)
        self.start(self.old_standby, "wal_retrieve_retry_interval = 100")
        self.old.ask("""alter system set synchronous_standby_names = 'ANY 1 ("standby")'""")
        self.old.ask("select pg_reload_conf()")
        steps.PROGRESS.unlink(missing_ok=True)
        self.primary, self.standby = steps.Steps(), steps.Steps()

    def create(self, node, setting):
        server = Server(build_section(node))
        shutil.copytree(TEMPLATE, server.data)
        self.start(server, setting)
        server.ask("create database primacy strategy file_copy", "postgres")
        server.ask("create table public.t (i serial primary key)")
        return server

    def start(self, server, setting):
        write(server.config_file, f"{read(server.config_file)}\nport = {server.port}\nunix_socket_directories = '/tmp'\n{setting}\n")
        self.addCleanup(server.stop, "immediate")
        server.start(OF_AGENT)

    def assert_started_as_before(self, server: Server) -> None:
        process = Path("/proc", read(server.data / "postmaster.pid").split()[0])
        variables = dict(entry.split("=", 1) for entry in read(process / "environ").split("\0") if entry)
        self.assertEqual({name: variables.get(name) for name in OF_AGENT["variables"]}, OF_AGENT["variables"])
        self.assertEqual(variables["PGDATA"], str(server.data))
        self.assertEqual(int(read(process / "oom_score_adj")), OF_AGENT["oom_score"])

    def plant_directory_of_root(self, link, name):
        """Replaces a directory by a link to one of root, and returns a file of root in it."""
        file = Path("/srv/of-root", name)
        with as_root():
            file.parent.mkdir()
            file.write_text("kept")
        delete(link)
        link.symlink_to(file.parent)
        return file

    def await_true(self, server, condition):
        self.assertTrue(steps.Steps._await(server, condition), condition)

    def subscribe(self):
        """Returns what lets the publisher write a second hundred of rows."""
        publisher = self.create("publisher", "wal_level = logical")
        publisher.ask("create publication p for all tables")
        self.old.ask(f"create subscription s connection 'host=/tmp port={publisher.port} dbname=primacy' publication p with (copy_data = false)")
        publisher.ask("insert into public.t select generate_series(1, 100)")
        self.await_true(self.old, "count(*) = 100 from public.t")
        return lambda: publisher.ask("insert into public.t select generate_series(101, 200)")

    def check(self, node, programs=NEW):
        # PostgreSQL 17.12 gives each new column an option that 18.6 refuses, and the tests cannot choose their minor releases.
        for database in self.old.column("select datname from pg_database where datallowconn"):
            self.old.ask("set synchronous_commit = local; update pg_attribute set attoptions = null where attoptions::text ~ 'pg_attver'", database)
        files = [dict(agent=dict(postgres=build_section(node, each))) for each in (OLD, programs)]
        self.addCleanup(Server(build_section(node, programs)).stop, "immediate")
        return getattr(self, node).check(*files, "", node == "primary", False, 1, ["subscriptions"], [])

    def convert(self, programs=NEW, after_stop=lambda: None):
        """Returns the standbys that are kept."""
        self.assertRegex(self.check("primary", programs)["report"][0], r"Clients will wait about \d+ s")
        self.check("standby")
        for node in self.primary, self.standby:
            node.flush()
            node.prepare(1, CATALOGS)
        end = self.primary.stop()["end"]
        after_stop()
        (self.old.data / "autoprewarm.blocks").unlink()
        stopped = dict(standby=dict(self.standby.stop_standby(end)["standby"], upstream=""))
        if self.primary.convert(end, CATALOGS)["has_packed"]:
            self.standby.link(stopped, "standby", CATALOGS)
        return self.primary.choose(stopped)["kept"]

    def open(self):
        self.primary.open()
        self.standby.open()
        self.standby.switch_agent()

    def test_a_converted_standby_has_the_rows_of_its_primary(self):
        # pg_upgrade links only some files of these tables, which is no change.
        self.old.ask("create unlogged table public.cache as select 1; create table public.emptied as select 1; delete from public.emptied")
        self.old.ask("vacuum public.emptied")
        self.old.ask("""create table public."A pair" as select 1 a, 2 b; create statistics public.s on a, b from public."A pair";
            create table public.known as select 1; analyze public.known, public."A pair"; create table public.unknown as select 1""")
        self.old.ask("create role app password 'secret'")
        self.old.client("psql", "-Xq", text=HOSTILE_OWNER)
        write(self.old.config_file, f"{read(self.old.config_file)}\nlog_statement = ddl\nlogging_collector = on\nlog_directory = '{ROOT}/log'\n")
        self.assertEqual(self.convert(after_stop=self.subscribe()), ["standby"])
        self.assertEqual([log for log in (WORK / "trial.log", *(ROOT / "log").iterdir()) if "SCRAM-SHA" in read(log)], [])
        traces = list(ROOT.glob("primary-*/autoprewarm.blocks"))
        self.open()
        for node in self.primary, self.standby:
            self.assert_started_as_before(node.new)
        rows = 200 if self.old.version() >= 17 else 100  # from 17 on, a subscription goes on after an upgrade
        self.await_true(self.standby.new, f"count(*) = {rows} from public.t")
        # The standby comes first, because a read on the primary can send it page images.
        self.assertEqual([node.new.ask(FOUND_BY_INDEX) for node in (self.standby, self.primary)], [str(rows)] * 2)
        self.assertEqual(traces, [], "an extension's worker has run during pg_upgrade")
        # The database owned was never analyzed, so it has statistics only if the upgrade makes them.
        analyzed = "|0" if self.primary.new.version() >= 19 else "|1"
        self.primary.await_commits()
        self.assertEqual(self.primary.new.ask("select to_regclass('public.x'), count(*) from pg_stats_ext", "owned"), analyzed, "a name has run as SQL")
        self.assertEqual(self.primary.new.column("select tablename from pg_stats_ext"), ["A pair"])
        self.assertEqual(self.primary.new.column("select tablename from pg_stats where tablename like '%known'"), ["known"],
                         "clients must wait only for the statistics that were lost")
        self.primary.new.ask("insert into public.t values (201)")
        self.await_true(self.standby.new, f"count(*) = {rows + 1} from public.t")
        self.assertEqual(self.primary.new.ask("show max_worker_processes"), "8")
        self.assertIn("are no way back", self.standby.finish([])["report"][-1])

    def test_goes_back_if_the_old_server_writes_nevertheless(self):
        # Between the start of the old server and its stop, pg_upgrade calls this program.
        insert = f"psql -h {WORK} -p 50432 -c 'set synchronous_commit = local' -c 'insert into public.t values (1)' primacy"
        programs = wrap("pg_dumpall", f'[[ "$*" != *50432* ]] || {NEW}/{insert}\nexec $real "$@"')
        with self.assertRaisesRegex(Problem, "The old server has written to tables"):
            self.convert(programs)
        self.primary.go_back()
        self.standby.go_back()
        self.await_true(self.old_standby, "count(*) = 1 from public.t")
        self.assert_started_as_before(self.old)

    def test_clones_if_a_linked_file_changes_and_keeps_the_way_back(self):
        self.old.ask("insert into public.t values (1)")  # so the next row changes no file's size
        pg_ctl = f"{NEW}/pg_ctl -D {ROOT}/primary-new -l {ROOT}/log -o '-b -c synchronous_standby_names='"
        programs = wrap("pg_upgrade", f'''$real "$@"; {pg_ctl} start; {NEW}/psql -h /tmp -p 5001 -c 'insert into public.t values (2)' primacy; {pg_ctl} stop''')
        self.assertEqual(self.convert(programs), [])
        with self.assertRaisesRegex(Problem, "Go back with a standby's data"):
            self.primary.go_back()
        self.open()
        self.assertIn("standby needs a clone, because the primary's files have changed", self.primary.await_commits()["report"][-1])

        summary = self.standby.finish([])["report"][-1]
        self.assertIn(f"keeps your way back in {self.old_standby.data}. Keep", summary)
        with self.assertRaisesRegex(Problem, "These data are your way back"):
            run(steps.HOME / "delete-old-version")
        self.assertTrue((self.old_standby.data / "base").exists())
        planted = self.plant_directory_of_root(self.old_standby.data / "pg_wal", "000000010000000000000001")
        with self.assertRaisesRegex(Problem, "Permission denied"):
            run(steps.HOME / "delete-old-version", "--discard-rollback-data", root=True)
        self.assertTrue(planted.exists())
        (self.old_standby.data / "pg_wal").unlink()
        run(steps.HOME / "delete-old-version", "--discard-rollback-data", root=True)
        self.assertFalse((self.old_standby.data / "base").exists())

    def test_root_follows_no_link_of_postgres(self):
        planted = self.plant_directory_of_root(ROOT / "link", "file")
        with self.assertRaisesRegex(Problem, "could lead root elsewhere"):
            make_directory(ROOT / "link/new")
        make_directory(Path("/srv/of-root/new"))
        self.assertEqual(Path("/srv/of-root/new").owner(), "postgres")

        # The pipe holds its reader until the name leads to root's file.
        named, own = ROOT / "named.conf", Path("/etc/pgbackrest.conf")
        os.mkfifo(ROOT / "pipe")
        named.symlink_to(ROOT / "pipe")
        swap = f"exec 3>{ROOT}/pipe; ln -sf {planted} {named}; echo pg1-path={self.old.data} >&3"
        with as_root():
            write(own, f"pg1-path={self.old.data}\n", 0o644)
        with subprocess.Popen(["sh", "-c", swap]), contextlib.suppress(OSError):  # a pipe cannot be synced
            archive.point_pgbackrest_to([f"--config={named}"], self.old, self.old_standby)
        self.assertEqual((read(planted), read(own), own.owner()), ("kept", f"pg1-path={self.old_standby.data}\n", "root"))

        with as_root():
            planted.chmod(0o600)
            with self.assertRaisesRegex(Problem, "Permission denied"):
                self.fail(PgBouncer("/tmp", 6432, named).names)

    def test_pgbouncer_holds_clients_beyond_its_own_timeouts(self):
        write(ROOT / "databases", f"primacy = host=/tmp port={self.old.port} user=postgres pool_size=1\n")
        write(ROOT / "users", '"postgres" ""\n')
        write(ROOT / "pgbouncer.ini", "\n".join([
            "[databases]", f"%include {ROOT}/databases", "[pgbouncer]", "unix_socket_dir = /tmp", "auth_type = trust", f"auth_file = {ROOT}/users",
            f"pidfile = {ROOT}/pid", f"logfile = {ROOT}/log", "pool_mode = transaction", ""]))
        run("/usr/sbin/pgbouncer", "--daemon", ROOT / "pgbouncer.ini")
        pgbouncer = PgBouncer("/tmp", 6432, ROOT / "databases")
        while "process up" not in read(ROOT / "log"):  # its socket exists before it listens
            time.sleep(0.1)
        self.assertTrue(pgbouncer.runs())
        psql = [OLD / "psql", "-X", "host=/tmp port=6432 user=postgres dbname=primacy", "-c"]
        run(*psql, "select")  # PgBouncer needs a server for its first login
        pgbouncer.ask("SET query_wait_timeout = 1")
        with (ROOT / "databases").open("r+") as databases:
            line = databases.read()
            databases.write("blog = query_wait_timeout=5\n")
            databases.flush()
            self.assertRaisesRegex(Problem, "query_wait_timeout of blog", pgbouncer.pause, 600)
            databases.truncate(len(line))
        # PgBouncer 1.23 and newer keep its server connection for it, as for a session.
        replication = subprocess.Popen([OLD / "psql", "-XAt", psql[2] + " replication=database"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.addCleanup(replication.kill)
        replication.stdin.write(b"IDENTIFY_SYSTEM;\n")
        replication.stdout.readline()
        pgbouncer.pause(600)
        replication.communicate()
        # They share one server, so the second one still waits after the pause.
        clients = [subprocess.Popen([*psql, "select pg_sleep(1)"]) for _ in range(2)]
        while sum(int(row["wait"]) >= 2 for row in pgbouncer.ask("SHOW CLIENTS")) < 2 and all(client.poll() is None for client in clients):
            time.sleep(0.2)
        pgbouncer.resume()
        self.assertEqual([client.wait() for client in clients], [0, 0])
        self.assertIn(("query_wait_timeout", "1"), [(row["key"], row["value"]) for row in pgbouncer.ask("SHOW CONFIG")])

    def test_the_check_finds_a_schema_that_the_new_version_refuses(self):
        (ROOT / "space").mkdir()
        self.old_standby.stop()  # it would share the directory of the tablespace
        self.old.client("psql", "-c", f"create tablespace space location '{ROOT}/space'", "-c", 'create database "a=b c" tablespace space',
                        options="-c synchronous_commit=local")
        self.old.ask("set synchronous_commit = local; create view public.v as select wal_write from pg_stat_wal", "a=b c")
        started = self.old.ask("select pg_postmaster_start_time()")
        with self.assertRaisesRegex(Problem, "(?s)refuses the schema of the database a=b c.*wal_write.? does not exist.*newest minor release"):
            self.check("primary")
        self.primary.go_back()
        self.assertEqual(self.old.ask("select pg_postmaster_start_time()"), started)
        self.assertEqual([name[:5] for name in os.listdir(ROOT / "space")], [f"PG_{OLD.parent.name}"])


if __name__ == "__main__":
    unittest.main()
