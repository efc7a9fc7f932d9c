"""Tests the role databases on a server that records everything. It runs as root, in the collection's directory."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from plugins.module_utils.session import build_environment

BINARIES = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
SCRIPT = Path("roles/databases/files/create.py").read_text()
SETTINGS = """listen_addresses= fsync=off shared_preload_libraries=pg_stat_statements,passwordcheck log_statement=all
    log_min_duration_statement=0 log_transaction_sample_rate=1 log_parser_stats=on debug_print_parse=on""".split()


def run(*command, text="", check=True):
    return subprocess.run(command, input=text, user="postgres", cwd="/", capture_output=True, text=True, check=check)


class Roles(unittest.TestCase):
    def create(self, name, password, databases=(), **attributes):
        request = dict(psql=f"{BINARIES}/psql", socket=self.data, port=5432, replication_role="copier", seconds=60, dry_run=False,
                       session=build_environment(BINARIES.parent.name), roles=[dict(name=name, password=password, **attributes)], databases=databases)
        return run("/usr/bin/python3", "-Ic", SCRIPT, text=json.dumps(request), check=False)

    def ask(self, sql, database="postgres"):
        return run(BINARIES / "psql", "-XAtqh", self.data, "-c", sql, database).stdout

    def setUp(self):
        self.data = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.data)
        shutil.chown(self.data, "postgres")
        self.log = Path(self.data, "log")
        run(BINARIES / "initdb", "--no-sync", self.data)
        run(BINARIES / "pg_ctl", "start", "-D", self.data, "-l", self.log, "-o", " -c ".join(["-k " + self.data, *SETTINGS]))
        self.addCleanup(run, BINARIES / "pg_ctl", "stop", "-m", "immediate", "-D", self.data)

    def test_pgbouncer_can_use_a_new_password_before_any_client_does(self) -> None:
        before = self.create("app", "Hidden-1").stdout
        users, settings, hba = (Path(self.data, name) for name in ("users", "pgbouncer.ini", "pg_hba.conf"))
        users.write_text(before)
        hba.write_text("local all app scram-sha-256\n" + hba.read_text())
        self.ask("select pg_reload_conf()")
        settings.write_text(f"[databases]\nshop = host={self.data} dbname=postgres\n[pgbouncer]\nunix_socket_dir = {self.data}\n"
                            f"pool_mode = transaction\nauth_type = scram-sha-256\nauth_file = {users}\nquery_wait_timeout = 30\n")
        bouncer = self.enterContext(subprocess.Popen(["/usr/sbin/pgbouncer", settings], user="postgres", stderr=subprocess.PIPE, text=True))
        self.addCleanup(bouncer.kill)
        self.assertTrue(any("process up" in line for line in bouncer.stderr))
        psql = [BINARIES / "psql", "-XAtqh", self.data, "-p", "6432"]
        client = self.enterContext(subprocess.Popen([*psql, "user=app password=Hidden-1 dbname=shop"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        print("select 1;", file=client.stdin, flush=True)
        self.assertEqual(client.stdout.readline(), "1\n")

        after = self.create("app", "Hidden-2").stdout
        users.write_text(after + "\n")  # PgBouncer would ignore a file of the same size and second
        request = dict(socket=self.data, port=6432, database="shop", before=before, after=after, roles=[dict(name="app", password="Hidden-2")], seconds=0)
        run("/usr/bin/python3", "-Ic", Path("roles/pooler/files/renew_keys.py").read_text(), text=json.dumps(request))

        run(*psql, "-c", "RECONNECT", "user=pgbouncer")
        self.assertEqual(client.communicate("select 2;")[0], "2\n")

    def test_pgbouncer_gets_no_role_that_could_take_the_server_over(self):
        for name, attributes in dict(
            dba=dict(superuser=True),
            deputy=dict(member_of=["dba"]),
            backup=dict(replication=True),
            loader=dict(member_of=["pg_execute_server_program"]),
        ).items():
            created = self.create(name, "Hidden-1", **attributes)
            self.assertEqual((created.returncode, created.stdout), (0, ""), name)
        self.assertEqual(self.create("clerk", "Hidden-1", createrole=True).stdout == "", int(BINARIES.parent.name) < 16)
        self.assertIn('"metrics" "SCRAM', self.create("metrics", "Hidden-1", member_of=["pg_monitor"]).stdout)

    def test_a_role_gets_its_settings_once(self) -> None:
        def show() -> list[str]:
            return sorted(self.ask("select unnest(setconfig) from pg_db_role_setting").lower().splitlines())

        settings = {"work_mem": "64MB", "jit": False, "timezone": "UTC", "search_path": '"$user", public', "app.note": "it's \\ :x", "lock_timeout": 500}
        created = self.create("app", "Hidden-1", settings=settings)
        self.assertEqual(created.returncode, 0)
        self.assertNotIn("64MB", created.stderr)
        expected = ["app.note=it's \\ :x", "jit=off", "lock_timeout=500", 'search_path="$user", public', "timezone=utc", "work_mem=64mb"]
        self.assertEqual(show(), expected)
        self.assertEqual(self.create("app", "Hidden-1", settings={**settings, "search_path": ["$user", "public"]}).stderr, "")

        refused = self.create("app", "Hidden-2", settings={"jit": True, "work_mem": "much"})
        self.assertIn('invalid value for parameter "work_mem"', refused.stderr)
        self.assertNotIn("alter role", refused.stderr)

        self.assertEqual(self.create("app", "Hidden-1", settings={"work_mem": None, "geqo": None}).stderr, 'alter role "app" reset "work_mem"\n')
        self.assertEqual(show(), expected[:-1])

    def test_no_extension_is_created_beside_the_functions_of_an_owner(self):
        def create(*extensions):
            return self.create("app", "Hidden-1", [dict(name="shop", owner="app", extensions=extensions)]).stderr

        self.assertRegex(create("pg_buffercache"), '(?s)create extension.*owner to "app"')
        self.ask("set role app; create function f() returns int return 1; alter database shop set role = app", "shop")

        self.assertIn("such as public.f().", create("pg_buffercache", "pg_trgm", "pageinspect"))
        self.assertEqual(self.ask("select extname from pg_extension order by oid", "shop").split(), ["plpgsql", "pg_buffercache", "pg_trgm"])
        self.ask("drop function f", "shop")
        self.assertEqual(create("pageinspect"), 'create extension if not exists "pageinspect" cascade (in shop)\n')

    def test_the_log_has_each_change_but_no_secret(self):
        for password in "Hidden-1", "Hidden-2":
            secret = self.create("app", password).stdout.split('"')[3]
        self.assertEqual(self.create("app", "Hidden-2").stderr, "")
        self.assertIn("user name", self.create("weak", "weak").stderr)

        self.assertEqual(self.ask("select rolpassword from pg_authid where rolname in ('app', 'weak')"), secret + "\n")
        recorded = self.log.read_text() + self.ask("create extension pg_stat_statements; select query from pg_stat_statements")
        self.assertEqual([line for line in recorded.splitlines() if "SCRAM-SHA" in line or "Hidden" in line], [])
        for change in 'create role "app" login', 'alter role "app"':
            self.assertTrue("statement: " + change in recorded, change)


if __name__ == "__main__":
    unittest.main()
