"""Tests the modules that inspect a host or repeat a command. It changes /etc, so it runs as root in a container of the hosts' image."""

import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
import unittest.mock
from pathlib import Path

from plugins.module_utils.programs import Problem
from plugins.modules import create_cluster, find_outdated, find_valid_certificates, inspect_host, repeat_command, require_root_directories

VERSION = max(Path("/usr/lib/postgresql").iterdir()).name
DATA = "/var/lib/postgresql/orders"


def shell(script):
    subprocess.run(["sh", "-ec", script], stdout=subprocess.DEVNULL, check=True)


def inspect(address="192.0.2.1", version=VERSION, port=5432):
    return inspect_host.inspect(address, f"/usr/lib/postgresql/{VERSION}/bin", dict(version=version, data_dir=DATA, port=port), ["primacy-agent"],
                                ["pgbouncer", "haproxy"], "dpkg --verify")


class Case(unittest.TestCase):
    def setUp(self):
        self.home = Path(tempfile.mkdtemp(dir="/srv"))
        self.home.chmod(0o755)
        self.addCleanup(shutil.rmtree, self.home)

    def change(self, script, undo):
        self.addCleanup(shell, undo)
        shell(script)


class InspectHost(Case):
    def test_a_bare_host(self):
        found = inspect()
        self.assertEqual(found.pop("programs"), ["apt", "arping", "haproxy", "pg_lsclusters", "pgbackrest", "pgbouncer", "postgres", "psql"])
        self.assertEqual(found.pop("node"), dict(inspect_host.NO_NODE, binaries_version=int(VERSION)))
        self.assertEqual({key: value for key, value in found.items() if value}, {})

    def test_a_loopback_address(self):
        self.assertTrue(inspect(address="127.0.1.1")["has_loopback_address"] )

    def test_the_kernels_limit_is_not_taken_for_debians_setting(self):
        self.change("mkdir -p /etc/sysctl.d; touch /etc/sysctl.d/50-primacy.conf", "rm /etc/sysctl.d/50-primacy.conf")
        found = inspect()
        self.assertEqual((found["has_kernel_limit"], found["has_createcluster_setting"]), (True, False))

    def test_only_the_outdated_kernel_limit_is_replaced(self) -> None:
        file = "/etc/sysctl.d/50-primacy.conf"
        self.change(f"mkdir -p /etc/sysctl.d; echo 'net.ipv4.tcp_retries2 = 6' >{file}", f"rm {file}")
        self.assertFalse(inspect()["has_kernel_limit"])
        shell(f"echo '# Our choice.' >>{file}")
        self.assertTrue(inspect()["has_kernel_limit"])

    def test_only_the_files_of_somebody_else_count_as_edited(self):
        files = "/etc/haproxy/haproxy.cfg /etc/pgbouncer/pgbouncer.ini /etc/pgbackrest.conf"
        self.change(f"for file in {files}; do cp -p $file $file.old; echo x=1 >>$file; done", f"for file in {files}; do mv $file.old $file; done")
        shell("echo ';; Written by Ansible for Primacy' >>/etc/pgbouncer/pgbouncer.ini")
        found = inspect()
        self.assertEqual((found["edited_pooler_files"], found["own_pgbackrest_files"]), (["/etc/haproxy/haproxy.cfg"], ["/etc/pgbackrest.conf"]))

    def test_certificates(self):
        self.change("mkdir -p /etc/primacy/tls; install -o postgres -m 400 /dev/null /etc/primacy/tls/roots.pem", "rm -r /etc/primacy")
        empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
        self.assertEqual(inspect()["certificates"], {"/etc/primacy/tls/roots.pem": dict(owner="postgres", mode="400", checksum=empty)})

    def test_data_of_another_version_and_in_another_directory(self):
        self.change(f"mkdir /etc/primacy {DATA}; echo 14 >{DATA}/PG_VERSION; echo '    data_dir: {self.home}' >/etc/primacy/primacy.yaml", f"rm -r /etc/primacy {DATA}")
        (self.home / "postmaster.pid").touch()
        node = inspect()["node"]
        self.assertEqual((node["has_data"], node["has_host_file"]), (True, True))
        self.assertEqual((node["data_of_other_version"], node["other_data_dir"]), (dict(data_dir=DATA, version="14"), str(self.home)))

    def test_root_reads_nothing_through_a_link_of_postgres(self):
        self.change(f"umask 077; echo secret >{self.home}/secret; install -d -o postgres {DATA}; ln -s {self.home}/secret {DATA}/PG_VERSION", f"rm -r {DATA}")
        self.assertNotIn("secret", str(inspect()))

    def test_whoever_holds_the_port(self):
        self.change(f"pg_createcluster --port 5499 {VERSION} main -- --no-sync", f"pg_dropcluster {VERSION} main")
        self.assertEqual(inspect(port=5499)["node"]["debian_cluster"], dict(version=VERSION, name="main"))
        self.assertEqual(inspect()["node"]["debian_cluster"], {})
        Path(f"/etc/postgresql/{VERSION}/main/start.conf").write_text("disabled\n")
        with socket.create_server(("", 5499)):
            node = inspect(port=5499)["node"]
        self.assertEqual((node["debian_cluster"], node["is_port_taken"]), ({}, True))


class RootDirectories(Case):
    def assert_repaired_by(self, *expected):
        directories = [f"{self.home}/etc/pgbouncer", f"{self.home}/etc/missing/below"]
        repairs = require_root_directories.list_repairs(directories)
        self.assertEqual([repair.replace(str(self.home), "") for repair in repairs], list(expected))
        shell(" && ".join(repairs))
        self.assertEqual(require_root_directories.list_repairs(directories), [])

    def test_directories_of_root_pass(self):
        shell(f"cd {self.home}; mkdir -p etc/pgbouncer; install -o postgres /dev/null etc/pgbouncer/userlist.txt; install -d -o postgres etc/pgbouncer/primacy")
        self.assert_repaired_by()

    def test_a_directory_of_postgres_and_the_link_that_it_has_left(self):
        shell(f"cd {self.home}; install -d -o postgres etc/pgbouncer; runuser --user postgres -- ln -s /etc/cron.d etc/pgbouncer/primacy")
        self.assert_repaired_by("chown root:postgres /etc/pgbouncer && chmod g=rx,o-w /etc/pgbouncer", "rm /etc/pgbouncer/primacy")

    def test_a_parent_to_which_a_group_can_write(self):
        shell(f"cd {self.home}; install -d -m 775 -g postgres etc")
        self.assert_repaired_by("chmod go-w /etc")

    def test_a_link_of_root_into_a_directory_of_postgres(self):
        shell(f"cd {self.home}; mkdir etc; install -d -o postgres home; mkdir home/pooler; ln -s {self.home}/home/pooler etc/pgbouncer")
        self.assert_repaired_by("chown root:postgres /home && chmod g=rx,o-w /home")


class Commands(Case):
    def write_command(self, script):
        (self.home / "command").write_text(f'echo "$*" >>$0.calls; calls=$(wc -l <$0.calls)\n{script}')
        return f"sh {self.home}/command"

    def list_calls(self):
        return (self.home / "command.calls").read_text().splitlines()

    def test_a_command_is_repeated_with_its_input_until_the_time_is_over(self):
        command = self.write_command('read -r word; echo "$word"; [ $calls = 2 ]').split()
        self.assertEqual(repeat_command.repeat(command, "secret\n", 600).stdout, "secret\n")
        self.assertEqual(repeat_command.repeat(command, "", 0).returncode, 1)
        self.assertEqual(len(self.list_calls()), 3)

    def test_a_cluster_that_an_attempt_without_an_answer_has_created_counts(self):
        create_cluster.create(self.write_command("case $calls in 1) exit 4;; 2) exit 1;; esac"), "orders", True, "{}")
        self.assertEqual(self.list_calls(), ["cluster create orders --adopt --file - --timeout 60"] * 2 + ["config show orders"])

    def test_the_command_may_be_in_the_home_directory_or_in_the_current_one(self):
        shell(f"cd {self.home}; mkdir bin; ln -s /usr/bin/true bin/primacy")
        with unittest.mock.patch.dict(os.environ, HOME=str(self.home)), contextlib.chdir(self.home):
            for command in "~/bin/primacy", "$HOME/bin/primacy", "bin/primacy":
                create_cluster.create(command, "orders", False, "{}")

    def test_a_refused_configuration_is_not_repeated(self):
        with self.assertRaisesRegex(Problem, "unknown key"):
            create_cluster.create(self.write_command("echo unknown key >&2; exit 2"), "orders", False, "{}")
        self.assertEqual(len(self.list_calls()), 2)

    def test_a_package_is_new_until_it_is_installed(self):
        shell(f"cd {self.home}; touch -d yesterday package; touch jar")
        package, jar, missing = (self.home / name for name in ("package", "jar", "missing"))
        self.assertEqual([find_outdated.is_newer(*pair) for pair in ((package, missing), (jar, package), (package, jar), (missing, jar))], [True, True, False, False])

    def test_a_certificate_needs_time_names_and_the_present_authority(self):
        shell(f"cd {self.home}; for name in ca other; do openssl req -x509 -newkey ed25519 -nodes -keyout key -out $name.pem -days 100 -subj /CN=$name "
              "-addext subjectAltName=DNS:pg1,IP:192.0.2.1 2>/dev/null; done")

        def is_valid(file="ca.pem", names=("pg1", "192.0.2.1"), days=60):
            return find_valid_certificates.is_valid(self.home / file, names, self.home / "ca.pem", days)

        self.assertTrue(is_valid())
        self.assertEqual([is_valid(days=200), is_valid(names=["pg2"]), is_valid("other.pem", []), is_valid("missing.pem")], [False] * 4)


if __name__ == "__main__":
    unittest.main()
