"""Waits until the managers have a leader, and prints its `primacy status` as JSON.

With --cluster, it also waits for that cluster's primary unless it is a standby cluster, and with --pooler for an adapter.
With --node, it waits for the agents of these nodes instead.
Ansible's own `until` would print a failure for each attempt.
"""

import argparse
import json
import shlex
import subprocess
import sys
import time


def obstacle(status, wanted):
    # Without a leader, a manager may answer with an old state.
    if not any(manager["role"] == "MANAGER_ROLE_LEADER" for manager in status["managers"]):
        return "the managers have no leader. On their hosts, see: journalctl -u primacy-manager"
    if not wanted.cluster:
        return None
    cluster = next((each for each in status["clusters"] if each["name"] == wanted.cluster), {})
    if wanted.node:
        heard = {node["name"] for node in cluster.get("nodes", [])
                 if node["state"] not in ("NODE_STATE_SILENT", "NODE_STATE_UNKNOWN", "NODE_STATE_NOT_ENROLLED")}
        missing = ", ".join(sorted(set(wanted.node) - heard))
        return missing and f"no agent reports from {missing}. There, see: journalctl -u primacy-agent"
    if cluster.get("phase") == "PHASE_OBSERVING" and cluster["primary"]:
        return None
    if cluster.get("phase") not in ("PHASE_STEADY", "PHASE_FOLLOWING"):
        return f"{wanted.cluster} has no primary. See: primacy status"
    for name in wanted.pooler:
        problems = [each["problem"] for each in cluster["poolers"]
                    if each["name"].startswith(name + " (") and not each.get("gone")]
        if not problems or any(problems):
            why = max(problems, default="its adapter is not connected")
            return f"{name} may not follow the primary: {why}. On that host, see: journalctl -u 'primacy-pooler@*'"
    return None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("command")
    parser.add_argument("seconds", type=int)
    parser.add_argument("--cluster")
    parser.add_argument("--pooler", nargs="*", default=[])
    parser.add_argument("--node", nargs="*", default=[])
    wanted = parser.parse_args()
    command = shlex.split(wanted.command) + ["status", "--output", "json"]
    deadline = time.monotonic() + wanted.seconds
    while True:
        answer = subprocess.run(command, capture_output=True, text=True, check=False)
        why = answer.stderr or "primacy status failed" if answer.returncode else obstacle(json.loads(answer.stdout), wanted)
        if not why:
            print(answer.stdout)
            return
        # Waiting fixes no mistake in the command or in its files.
        if time.monotonic() >= deadline or answer.returncode in (2, 78):
            sys.exit(why)
        time.sleep(2)


main()
