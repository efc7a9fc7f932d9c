"""Tests which values the playbook adopt takes from a running server. It runs as root, in the collection's directory."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from ansible.errors import AnsibleActionFail
from plugins.action.find_server import copy_checked
from plugins.modules import find_server

BINARIES = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent


def run(*command):
    subprocess.run(command, user="postgres", group="postgres", cwd="/", stdout=subprocess.DEVNULL, check=True)


class Paths(unittest.TestCase):
    def describe_with_hba_file(self, name):
        shutil.copy(f"{self.data}/pg_hba.conf", f"{self.data}/{name}")
        run(BINARIES / "pg_ctl", "start", "-D", self.data, "-l", f"{self.data}/log", "-o", f"-h '' -k {self.data} --hba_file='{self.data}/{name}'")
        try:
            return copy_checked(find_server.describe(self.data, "postgres"), self.data)["server"]
        finally:
            run(BINARIES / "pg_ctl", "stop", "-m", "immediate", "-D", self.data)

    def test_only_a_plain_path_is_taken(self):
        self.data = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.data)
        shutil.chown(self.data, "postgres")
        run(BINARIES / "initdb", "--no-sync", "--auth=peer", self.data)
        Path(self.data, "pg_hba.conf").chmod(0o644)

        self.assertEqual(self.describe_with_hba_file("my rules.conf")["paths"], dict(bin_dir=str(BINARIES), hba_file=f"{self.data}/my rules.conf"))
        for name in "$(id)", "{{ 1 }}", "a\nb":
            with self.subTest(name), self.assertRaisesRegex(AnsibleActionFail, "not safe in a script"):
                self.describe_with_hba_file(name)


if __name__ == "__main__":
    unittest.main()
