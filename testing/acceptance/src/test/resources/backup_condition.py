"""Runs is_primary.py against given answers. It needs a network of its own, and starts in the collection's directory."""

import http.server
import subprocess
import sys
import threading
import unittest

AGENT = b'{"state":"running"}\n'
answers = []


class Port(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = answers.pop(0)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)


def exit_code_after(*given):
    answers[:] = given
    return subprocess.run([sys.executable, "-I", "roles/backup/files/is_primary.py"], check=False).returncode


class BackupCondition(unittest.TestCase):
    def test_the_agents_refusal_skips_the_backup(self):
        self.assertEqual(exit_code_after((503, AGENT)), 1)

    def test_the_primary_runs_the_backup(self):
        self.assertEqual(exit_code_after((200, AGENT)), 0)


subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
threading.Thread(target=http.server.HTTPServer(("127.0.0.1", 8008), Port).serve_forever, daemon=True).start()
unittest.main()
