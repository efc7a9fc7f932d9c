"""Tests when the playbook patch goes on, and its drain of a real PgBouncer. PatchIT runs the whole playbook."""

import json
import os
import re
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import patch_cluster
import patch_host


def diagnostic(code, severity="WARNING", nodes=()):
    return dict(code=code, severity="SEVERITY_" + severity, message=code, remedy="", nodes=nodes)


class Cluster(unittest.TestCase):
    """A script stands in for the command primacy. The primary is pg1."""

    def setUp(self):
        self.nodes = [dict(name=f"pg{i}", state="NODE_STATE_" + ("RUNNING" if i == 1 else "STREAMING")) for i in (1, 2, 3)]
        self.cluster = dict(name="orders", epoch="4", primary="pg1", phase="PHASE_STEADY", nodes=self.nodes, diagnostics=[],
                            durability=dict(required=1, sync_standbys=["pg2", "pg3"]), policy=dict(synchronous_fallback=dict(mode="ASYNC_FALLBACK_MODE_BY_SIZE")))
        self.managers, self.found, self.costs = [{}] * 3, [], []

    def leave(self, node, is_drained=False, **more):
        with tempfile.TemporaryDirectory() as directory:
            for name, answer in dict(status=dict(clusters=[self.cluster], managers=self.managers), check=dict(diagnostics=self.found),
                                     switchover=dict(to="pg2", findings=[], warnings=self.costs)).items():
                Path(directory, name).write_text(json.dumps(answer))
            host = dict(command=f"sh -c 'cat {directory}/$0'", cluster="orders", node=node, is_manager=True, poolers=0, virtual_ip="", accept=[])
            return patch_cluster.Step(SimpleNamespace(**host | more), 4, True, is_drained).find_successor()

    def assert_stays(self, node, why, **more):
        self.assertRaisesRegex(patch_cluster.Problem, why, self.leave, node, **more)

    def test_only_the_primary_needs_a_successor(self):
        self.assertEqual([self.leave(node) for node in ("pg1", "pg2", "")], ["pg2", None, None])

    def test_a_standby_cluster_makes_no_switchover(self):
        self.cluster.update(phase="PHASE_FOLLOWING", epoch="5")
        self.assertIsNone(self.leave("pg1"))

    def test_a_failover_ends_the_round(self):
        self.cluster.update(epoch="5", primary="pg2")
        self.assert_stays("pg2", "pg2 has become primary")

    def test_the_managers_keep_their_majority(self):
        self.found = [diagnostic("manager_unreachable", "PROBLEM")]
        self.assert_stays("", "manager_unreachable", cluster="")
        self.found, self.managers = [], [{}]
        self.assert_stays("pg2", "no majority")

    def test_only_its_own_drain_is_no_obstacle(self):
        self.found = [diagnostic("pooler_drained", "PROBLEM")]
        self.assert_stays("pg2", "pooler_drained")
        self.assertIsNone(self.leave("pg2", is_drained=True))

    def test_two_nodes_need_a_fallback(self):
        del self.nodes[2], self.cluster["durability"]["sync_standbys"][1]
        self.assertIsNone(self.leave("pg2"))
        self.cluster["policy"]["synchronous_fallback"]["mode"] = "ASYNC_FALLBACK_MODE_NEVER"
        self.assert_stays("pg2", "Commits would wait")
        self.assert_stays("pg1", "Commits would wait")

    def test_a_new_collation_reaches_no_second_host(self):
        self.found = [diagnostic("older_version"), diagnostic("collations_differ")]
        self.assert_stays("pg3", "collations_differ")

    def test_commits_are_not_left_to_a_slow_or_unfit_standby(self):
        for code in ("node_slow", "standby_unfit"):
            self.cluster["diagnostics"] = [diagnostic(code, nodes=["pg2"])]
            for node in ("pg1", "pg3"):
                self.assertRaisesRegex(patch_cluster.NotYet, "depend on pg2.*accept=" + code, self.leave, node)
            self.assertEqual([self.leave("pg2"), self.leave(""), self.leave("pg3", accept=[code])], [None] * 3)

    def test_commits_are_not_left_to_a_standby_with_a_replay_backlog(self):
        for code in ("replay_behind", "replay_paused", "failover_time_unknown"):
            self.cluster["diagnostics"] = [diagnostic(code, nodes=["pg2"])]
            self.assertRaisesRegex(patch_cluster.NotYet, "depend on pg2.*accept=" + code, self.leave, "pg3")
            self.assertEqual([self.leave("pg2"), self.leave("pg3", accept=[code])], [None] * 2)

    def test_the_backlog_of_a_delayed_standby_is_intended(self):
        """Uses a real status, whose fields later versions must keep."""
        self.cluster = json.loads((Path(__file__).parents[4] / "releases/0.1.0/status.json").read_text())["clusters"][0]
        behind, leaving = [node for node in self.cluster["nodes"] if node["name"] != self.cluster["primary"]]
        self.cluster.update(epoch="4", diagnostics=[diagnostic("replay_behind", nodes=[behind["name"]])])
        self.assert_stays(leaving["name"], "depend on " + behind["name"])
        behind["details"]["replay_pace"]["delay_millis"] += 3_600_000
        self.assertIsNone(self.leave(leaving["name"]))

    def test_a_slow_link_of_the_primary_counts_against_its_standby(self):
        self.cluster["diagnostics"] = [diagnostic("node_slow", nodes=["pg1"])]
        self.nodes[0]["speed"] = dict(measurements=[dict(part="MEASURED_PART_LINK", name="pg2", state="MEASURED_STATE_BUSY")])
        self.assert_stays("pg3", "depend on pg2")

    def test_a_slow_node_is_no_obstacle_if_enough_standbys_are_fit(self):
        self.nodes.append(dict(name="pg4", state="NODE_STATE_STREAMING"))
        self.cluster["durability"]["sync_standbys"].append("pg4")
        self.cluster["diagnostics"] = [diagnostic("node_slow", nodes=[node]) for node in ("pg1", "pg4")]
        self.assertEqual([self.leave("pg1"), self.leave("pg3")], ["pg2", None])

    def test_the_other_nodes_must_be_warm(self):
        self.nodes[1]["details"] = dict(cache=dict(warming=True))
        self.assert_stays("pg3", "pg2 still fills its cache")
        self.assertIsNone(self.leave("pg2"))

    def test_the_primary_must_hold_the_virtual_ip(self):
        self.assert_stays("pg2", "lacks the virtual IP", virtual_ip="10.0.0.100")

    def test_no_host_leaves_during_a_verification(self):
        self.cluster["backup"] = dict(running=dict(node="pg3"))
        self.assertRaises(patch_cluster.Verifying, self.leave, "pg2")

    def test_only_the_operator_accepts_a_loss(self):
        self.costs = [diagnostic("pooler_drops_clients"), diagnostic("unlogged_data")]
        self.assert_stays("pg1", "-e accept=unlogged_data")
        self.assertEqual(self.leave("pg1", accept=["unlogged_data"]), "pg2")


class Waits(unittest.TestCase):
    """Each status takes 100 s, and the limit is 250 s."""

    def count_attempts(self, figures, is_drained=False, verifications=0):
        clock = []
        self.enterContext(mock.patch.object(patch_cluster, "time", SimpleNamespace(monotonic=lambda: 100 * len(clock), sleep=lambda _: None)))
        step = patch_cluster.Step(SimpleNamespace(seconds=250), 4, True, is_drained)

        def require():
            clock.append(figures[len(clock)])
            step.nodes = [dict(name="pg2", details=dict(progress=dict(replay=str(clock[-1]))))]
            raise patch_cluster.Verifying if len(clock) <= verifications else patch_cluster.NotYet

        self.assertRaises(patch_cluster.NotYet, step.wait, require)
        return len(clock)

    def test_the_limit_counts_from_the_last_progress(self):
        self.assertEqual(self.count_attempts([1] * 20), 3)
        self.assertEqual(self.count_attempts([*range(10), *[9] * 10]), 13)

    def test_work_may_not_begin_again_for_ever(self):
        self.assertEqual(self.count_attempts([0, 5] * 20), 9)

    def test_a_drained_pooler_waits_for_no_work(self):
        self.assertEqual(self.count_attempts(range(20), is_drained=True), 3)
        self.assertEqual(self.count_attempts([1] * 20, is_drained=True, verifications=10), 3)

    def test_a_verification_is_not_timed_out(self):
        self.assertEqual(self.count_attempts([1] * 20, verifications=10), 13)


class Host(unittest.TestCase):
    def setUp(self):
        patch_host.NEWEST_RUN = Path(self.enterContext(tempfile.TemporaryDirectory()), "run")
        patch_host.run("ip", "link", "set", "lo", "up")
        # Port 6434 stands in for the pooler of another host, so its packets must pass the rule of a drain.
        patch_host.run("nft", "table ip other { chain output { type nat hook output priority -100; ip daddr 127.0.0.2 tcp dport 6432 redirect to 6434; }; }")
        self.warnings = []

    def begin_run(self, name):
        module = SimpleNamespace(params=dict(run=name, ports={"6432": ["127.0.0.2"]}, seconds=0), warn=self.warnings.append)
        patch_host.take_over(module)
        return module

    def test_a_new_run_ends_the_drain_of_the_earlier_one_for_good(self):
        with socket.create_server(("127.0.0.1", 6432)), socket.create_server(("127.0.0.1", 6434)):
            earlier = self.begin_run("timer")
            patch_host.drain(earlier)
            self.assertFalse(patch_host.is_open("127.0.0.1", 6432))
            self.begin_run("person")
            self.assertRaisesRegex(patch_host.Problem, "taken over.*person", patch_host.drain, earlier)
            self.assertTrue(patch_host.is_open("127.0.0.1", 6432))

    def test_a_drained_pooler_elsewhere_prevents_the_drain_and_the_reboot(self):
        with socket.create_server(("127.0.0.1", 6432)), socket.create_server(("127.0.0.1", 6434)):
            module = self.begin_run("timer")
            patch_host.drain(module)
            patch_host.run("nft", "table ip drained { chain input { type filter hook input priority 0; tcp dport 6434 reject with tcp reset; }; }")
            self.addCleanup(patch_host.run, "nft", "delete table ip drained")
            for step in (patch_host.confirm, patch_host.drain):
                self.assertRaisesRegex(patch_host.Problem, "no other pooler", step, module)
                self.assertTrue(patch_host.is_open("127.0.0.1", 6432))

    def test_archiving_is_no_backup(self):
        backups = ["/usr/bin/pgbackrest --stanza=orders backup --type=full ", "pgbackrest --process=0 backup:remote ",
                   'postgres: pg1: walsender barman 10.0.0.1(4) sending backup "daily"']
        others = ["pgbackrest --repo1-path=/srv/backup archive-push pg_wal/1 ", "/usr/bin/pgbackrest server ", "man pg_dump "]
        self.assertEqual(list(filter(patch_host.BACKUPS.match, backups + others)), backups)

    def test_a_backup_is_timed_out_only_when_it_copies_no_more(self):
        """Each look takes 100 s, and the limit is 250 s. After ten pieces, the backup only sends keepalives."""
        module, clock = self.begin_run("timer"), []
        module.params["seconds"] = 250
        name = f"backup of test {os.getpid()}"
        backup = self.start("sh", "-c", "while echo; read -r bytes; do head -c $bytes /dev/zero >/dev/null; done", name)
        backup.stdout.readline()  # Popen can return while the command line in /proc is still empty

        def copy(_):
            self.assertLess(len(clock), 20)
            clock.append(backup.stdin.write("2000000\n" if len(clock) < 10 else "100\n"))
            backup.stdout.readline()

        with mock.patch.multiple(patch_host, time=SimpleNamespace(monotonic=lambda: 100 * len(clock), sleep=copy),
                                 BACKUPS=re.compile(f"sh .* {name} "), run=lambda *_: ""):
            self.assertRaisesRegex(patch_host.Problem, f"process {backup.pid}.*nothing for 250 s", patch_host.await_backups, module)
        self.assertEqual(len(clock), 13)

    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, bufsize=1))
        self.addCleanup(process.kill)
        return process

    def start_pgbouncer(self, port):
        file = self.enterContext(tempfile.NamedTemporaryFile("w", buffering=1))
        file.write(f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\nuser = postgres\n")
        self.assertTrue(any("process up" in line for line in self.start("/usr/sbin/pgbouncer", file.name).stdout))

    def connect(self):
        return self.start("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-o", "/dev/null", "host=127.0.0.1,127.0.0.1 port=6432,6433 user=app dbname=pgbouncer")

    def assert_uses(self, client, port):
        client.stdin.write("show version;\n\\echo :PORT\n")
        self.assertEqual(client.stdout.readline(), f"{port}\n")

    def test_a_drain_keeps_old_clients_and_sends_new_ones_on(self):
        self.start_pgbouncer(6432)
        self.start_pgbouncer(6433)
        old, module = self.connect(), self.begin_run("timer")
        self.assert_uses(old, 6432)

        with socket.create_server(("127.0.0.1", 6434)):
            patch_host.drain(module)

        self.assert_uses(self.connect(), 6433)
        self.assert_uses(old, 6432)
        self.assertIn("cuts 1 connections", self.warnings[0])
        self.assertRaisesRegex(patch_host.Problem, "no other pooler", patch_host.drain, module)
        self.assert_uses(self.connect(), 6432)


unittest.main()
