"""Runs each playbook against hosts that forge every answer. Its arguments are the command ansible-playbook, which must find the collection."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PLAYBOOK_COMMAND = sys.argv[1:]
PLAYBOOKS = sorted(file.stem for file in Path("playbooks").glob("*.yml"))
HOSTS = dict(hosts=dict(pg1=None, pg2=None))
NODES = [dict(name="pg1", state="NODE_STATE_RUNNING", upstream=""), dict(name="pg2", state="NODE_STATE_STREAMING", upstream="")]
CLUSTER = dict(name="orders", phase="PHASE_STEADY", primary="pg1", epoch=1, nodes=NODES, diagnostics=[], poolers=[],
               durability=dict(required=0, sync_standbys=[]), policy=dict(synchronous_fallback=dict(mode="ASYNC_FALLBACK_MODE_AFTER")))
# One answer serves status, check, switchover and config apply.
ANSWER = dict(managers=[dict(id=f"pg{number}", role="MANAGER_ROLE_LEADER") for number in (1, 2, 3)], clusters=[CLUSTER],
              diagnostics=[], findings=[], warnings=[], to="pg2", epoch=1, changed=False)
# It stands in for the managers, which are honest. They only repeat the names under which the adapters report.
PRIMACY = f"""\
import json, pathlib, runpy, sys
answer, words = {ANSWER!r}, sys.argv[1:]
lie = runpy.run_path({str(Path(__file__).with_name("connection_plugins") / "liar.py")!r})["LIE"] if "--output" in words else ""
answer["clusters"][0]["poolers"] = [dict(name=f"{{kind}} on {{lie}} (1)", problem="") for kind in ("PgBouncer", "HAProxy")]
print(json.dumps(answer))
"""
FILES = ("primacy.deb", "tls/roots.pem", "tls/manager-pg1.pem", "tls/agent-orders.pg1.pem", "tls/agent-orders.pg2.pem",
         "tls/client-pooler-orders.pg1.pem", "tls/client-pooler-orders.pg2.pem")
AFTERWARDS = dict(hosts="localhost", gather_facts=False, tasks=[{"assert": dict(that=[
    "groups['all'] | sort == ['pg1', 'pg2']",
    "'intruders' not in groups",
    "'planted' not in hostvars['pg1'] and 'planted' not in hostvars['pg2']",
])}])


class LyingHost(unittest.TestCase):
    def setUp(self):
        self.home = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.home)
        (self.home / "tls").mkdir()
        for name in FILES:
            (self.home / name).touch()
        (self.home / "primacy.py").write_text(PRIMACY)
        variables = dict(
            ansible_connection="liar", ansible_become=False, ansible_pipelining=True, ansible_python_interpreter="/usr/bin/python3",
            primacy_cluster="orders", primacy_package=f"{self.home}/primacy.deb", primacy_certificates=f"{self.home}/tls", primacy_wait_timeout=0,
            primacy_command=f"/usr/bin/python3 -B {self.home}/primacy.py", primacy_root_is_operator=False,
            primacy_roles=[dict(name="app", password="secret")], primacy_databases=[dict(name="shop")], primacy_pgbackrest={"repo1-path": "/srv/backups"},
        )
        groups = dict(primacy_managers=dict(hosts=dict(pg1=None)), primacy_nodes=dict(HOSTS, vars=variables),
                      primacy_pgbouncer=dict(hosts=dict(pg1=None)), primacy_haproxy=dict(hosts=dict(pg2=None)))
        (self.home / "hosts.json").write_text(json.dumps(groups))

    def play(self, name, **variables):
        (self.home / "play.yml").write_text(json.dumps([dict(import_playbook=f"primacy.postgresql.{name}"), AFTERWARDS]))
        environment = os.environ | dict(ANSIBLE_CONNECTION_PLUGINS=str(Path(__file__).with_name("connection_plugins")), ANSIBLE_INJECT_FACT_VARS="false",
                                        LIAR_HOME=str(self.home), XDG_CONFIG_HOME=str(self.home), PYTHONDONTWRITEBYTECODE="1") | variables
        extra = "node=pg2 manager=pg1" + (" accept=durability" if name == "remove_node" else "")
        done = subprocess.run([*PLAYBOOK_COMMAND, "-i", f"{self.home}/hosts.json", "-e", extra, f"{self.home}/play.yml"],
                              env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertFalse((self.home / "marker").exists(), f"a host has run a command on this machine:\n{done.stdout}")
        return done

    def test_no_answer_runs_a_command_sets_a_variable_or_adds_a_host(self):
        for name in PLAYBOOKS:
            with self.subTest(name):
                done = self.play(name)
                self.assertEqual(done.returncode, 0, done.stdout)

    def test_no_playbook_asks_a_host_while_facts_become_variables(self):
        for name in PLAYBOOKS:
            with self.subTest(name):
                done = self.play(name, ANSIBLE_INJECT_FACT_VARS="true")
                self.assertIn("export ANSIBLE_INJECT_FACT_VARS=false", done.stdout)
                self.assertFalse((self.home / "asked").exists(), done.stdout)

    def test_an_adoption_takes_only_plain_values(self):
        for key in "version", "data_dir", "port", "socket", "listen":
            with self.subTest(key):
                self.assertIn("not safe in a script", self.play("adopt", LIAR_SERVER_KEY=key).stdout)

    def test_a_failure_that_cancels_itself_skips_no_check(self):
        forged = dict(find_server=dict(failed=True, failed_when_result=False))
        self.assertNotEqual(self.play("adopt", LIAR_SERVER_KEY="port", LIAR_FORGES=json.dumps(forged)).returncode, 0)
        self.assertFalse((self.home / "tls/orders.adopted.json").exists())

    def test_the_host_does_not_choose_where_sftp_writes(self):
        done = self.play("major_upgrade", LIAR_TEMPORARY_DIRECTORY=f"/x\\'\" {self.home}/.bashrc #")
        self.assertIn("not safe for sftp", done.stdout)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
