#!/usr/bin/python
"""Decides for the playbook patch whether a host may be rebooted, and whether it is back. It runs on the operator's machine."""

import json
import re
import shlex
import subprocess
import time
from types import SimpleNamespace

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: patch_cluster
short_description: Waits for the cluster and moves its primary for the playbook patch
description: Each step waits until the cluster is fully redundant.
author: Primacy
options:
  step:
    description: With leave and confirm, the cluster must be able to do without the host. Only leave makes a switchover.
    type: str
    required: true
  host:
    description: What the inventory says about the host.
    type: dict
    required: true
  before:
    description: The epoch that the cluster must still have.
    type: int
    required: true
"""

INTERVAL = 3
# As in the commands: work may begin again, but not for ever.
MAX_SETBACKS = 2
# `primacy check` passes with these warnings. But the cluster is not fully redundant, or the update would harm each further host too.
STOPPING_WARNINGS = {"durability_reduced", "policy_pending", "standby_not_streaming", "collations_differ", "cluster_observed", "site_drill",
                     "major_upgrade", "prevents_start", "wrong_permissions"}
# These count only for a standby on which commits would depend during the reboot.
REPLAY_WARNINGS = {"replay_behind", "replay_paused", "failover_time_unknown"}
STANDBY_WARNINGS = {"node_slow", "standby_unfit"} | REPLAY_WARNINGS
# No later switchover would avoid these costs, and they lose no data.
HARMLESS_WARNINGS = {"pooler_drops_clients", "prepared_transactions"}


class Problem(Exception):
    """Ends the round. Its text is for the operator."""


class NotYet(Problem):
    """Ends the round only if it lasts."""


class Verifying(NotYet):
    """Takes hours with a large database, and its agent has a time limit for it."""


class Timeout:
    """Counts its seconds from the last progress of a node."""

    def __init__(self, seconds):
        self.seconds, self.since, self.best = seconds, time.monotonic(), {}

    def observe(self, nodes):
        figures = {(node["name"], work): int(figure) for node in nodes for work, figure in node.get("details", {}).get("progress", {}).items()}
        for work, figure in figures.items():
            best, setbacks = self.best.setdefault(work, (figure, 0))
            if figure > best:
                self.best[work], self.since = (figure, setbacks), time.monotonic()
            elif figure < best and setbacks < MAX_SETBACKS:
                self.best[work] = (figure, setbacks + 1)

    def has_passed(self):
        return time.monotonic() - self.since >= self.seconds


def describe(diagnostic):
    return "; ".join(filter(None, [diagnostic["message"], diagnostic["remedy"]])) + "."


def is_following(cluster):
    return cluster["phase"] == "PHASE_FOLLOWING"


def require_spare_node(cluster, name):
    """For a primary, this holds after its switchover too: another node then leaves the standbys. With other_zone, more may leave."""
    if is_following(cluster):
        return
    if len(cluster["nodes"]) == 1:
        raise Problem(f"{name} is the only node, so its reboot would stop the database. Add a node, or patch this host by hand.")
    rule, fallback = cluster["durability"], cluster["policy"]["synchronous_fallback"]["mode"]
    if fallback == "ASYNC_FALLBACK_MODE_AFTER" or (fallback == "ASYNC_FALLBACK_MODE_BY_SIZE" and len(cluster["nodes"]) == 2):
        return
    if name in rule["sync_standbys"] + [cluster["primary"]] and 0 < len(rule["sync_standbys"]) <= rule["required"]:
        raise NotYet(f"Commits would wait for the whole reboot of {name}. Add a synchronous standby, or let them go on without one. "
                     "New commits may then be only on the primary, and are lost with it. "
                     "The change stays until you undo it. To accept that risk and make the change: "
                     f"primacy config set {cluster['name']} synchronous.fallback=10s.")


def list_affected_nodes(cluster, diagnostic):
    """A delayed standby is always behind. A slow link is reported at only one of its ends, which may be the primary."""
    if diagnostic["code"] in REPLAY_WARNINGS:
        return [node["name"] for node in cluster["nodes"]
                if node["name"] in diagnostic["nodes"] and not node.get("details", {}).get("replay_pace", {}).get("delay_millis")]
    if diagnostic["code"] != "node_slow" or cluster["primary"] not in diagnostic["nodes"]:
        return diagnostic["nodes"]
    return [link["name"] for node in cluster["nodes"] if node["name"] == cluster["primary"] for link in node.get("speed", {}).get("measurements", [])
            if link["part"] == "MEASURED_PART_LINK" and link["state"] in ("MEASURED_STATE_BUSY", "MEASURED_STATE_SLOW")]


def require_fit_standbys(cluster, name, accepted):
    """A slow standby may be outside the durability rule now, and replace the rebooted one."""
    if is_following(cluster):
        return
    rule, primary = cluster["durability"], cluster["primary"]
    standbys = set(rule["sync_standbys"] or [node["name"] for node in cluster["nodes"]]) - {primary}
    warnings = {node: found for found in cluster["diagnostics"] if found["code"] in STANDBY_WARNINGS - set(accepted)
                for node in list_affected_nodes(cluster, found) if node not in (name, primary)}
    needed = rule["required"] + (1 if name == primary else 0)  # the successor is no standby any more
    if warnings and name in standbys | {primary} and len(standbys - {name, *warnings}) < needed:
        node = min(standbys & set(warnings) or warnings)
        raise NotYet(f"During the reboot of {name}, commits would depend on {node}. {describe(warnings[node])} "
                     f"To accept that, add: -e accept={','.join(accepted + [warnings[node]['code']])}")


class Step:
    def __init__(self, host, epoch, is_leaving, is_drained):
        self.host, self.epoch, self.is_leaving, self.is_drained = host, epoch, is_leaving, is_drained
        self.nodes = []  # of the last status

    def run(self, command, *options):
        return subprocess.run([*shlex.split(self.host.command), command, *filter(None, [self.host.cluster]), *options],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def ask(self, *arguments):
        answer = self.run(*arguments, "--output", "json")
        try:
            return json.loads(answer.stdout)
        except ValueError:
            # Waiting fixes no mistake in the command or in its files.
            raise (Problem if answer.returncode in (2, 78) else NotYet)((answer.stderr + answer.stdout).strip() + ".") from None

    def wait(self, require):
        timeout = Timeout(self.host.seconds)
        while True:
            try:
                return require()
            except NotYet as obstacle:
                if not self.is_drained:  # a drained pooler refuses clients meanwhile
                    if isinstance(obstacle, Verifying):
                        timeout = Timeout(self.host.seconds)
                    timeout.observe(self.nodes)
                if timeout.has_passed():
                    raise
            time.sleep(INTERVAL)

    def require_redundant(self):
        """Returns the host's cluster, if it has one."""
        status = self.ask("status")
        if self.is_leaving and self.host.is_manager and len(status["managers"]) < 3:
            raise Problem("The managers would have no majority without this host. Add managers until there are three.")
        cluster = status["clusters"][0] if self.host.cluster else {}
        if cluster:
            self.nodes = cluster["nodes"]
            self.require_same_primary(cluster)
            self.require_warm(cluster)
        allowed = ("--allow-pending-restart", "--allow=backup_missing,client_certificate_expires,logical_slot_lost")
        for found in self.ask("check", *allowed, "--poolers", str(self.host.poolers))["diagnostics"]:
            if self.is_drained and found["code"] == "pooler_drained":
                continue  # the playbook's next task makes sure that another pooler is open
            if found["severity"] == "SEVERITY_PROBLEM" or found["code"] in STOPPING_WARNINGS:
                raise NotYet(describe(found))
        if cluster:
            self.require_serving(cluster)
        if self.is_leaving and self.host.node:
            require_spare_node(cluster, self.host.node)
            require_fit_standbys(cluster, self.host.node, self.host.accept)
        return cluster

    def require_same_primary(self, cluster):
        if int(cluster["epoch"]) != self.epoch and not is_following(cluster):
            raise Problem(f"{cluster['primary']} has become primary, and not by this playbook. To see why: primacy explain {cluster['name']}.")

    def require_warm(self, cluster):
        for node in cluster["nodes"]:
            is_warming = node["state"] == "NODE_STATE_STREAMING" and node.get("details", {}).get("cache", {}).get("warming")
            if is_warming and not (self.is_leaving and node["name"] == self.host.node):
                raise NotYet(f"{node['name']} still fills its cache. See: primacy status.")

    def require_serving(self, cluster):
        """Finds what `primacy check` allows, or does not know."""
        if cluster["phase"] not in ("PHASE_STEADY", "PHASE_FOLLOWING") or cluster.get("durability", {}).get("pending"):
            raise NotYet("The primary or its synchronous standbys are being changed. See: primacy status.")
        if self.is_leaving and cluster.get("backup", {}).get("running"):
            raise Verifying("A backup is being verified. Wait for the end.")
        delayed = {name for found in cluster["diagnostics"] if found["code"] == "delayed_standby_replays" for name in found["nodes"]}
        for node in cluster["nodes"]:
            if node["state"] not in ("NODE_STATE_RUNNING", "NODE_STATE_STREAMING") and node["name"] not in delayed:
                raise NotYet(f"{node['name']} does not stream. See: primacy status.")
            if node["state"] == "NODE_STATE_RUNNING" and self.host.virtual_ip and not node.get("details", {}).get("virtual_ips"):
                raise NotYet(f"The primary {node['name']} lacks the virtual IP address. There, see: journalctl -u 'primacy-virtual-ip@*'.")

    def find_successor(self):
        """Returns nothing if the primary is elsewhere. Nobody reads the warnings of a switchover, so they count as obstacles."""
        cluster = self.require_redundant()
        if not self.host.node or cluster["primary"] != self.host.node or is_following(cluster):
            return None
        plan = self.ask("switchover", "--from", self.host.node, "--dry-run")
        for finding in plan["findings"]:
            if not finding["passed"]:
                raise NotYet(f"No switchover is possible: {finding['found']}.")
        for warning in plan["warnings"]:
            if warning["code"] not in HARMLESS_WARNINGS | set(self.host.accept):
                raise NotYet(f"The primary was not moved: {describe(warning)} To accept that, add: -e accept={','.join(self.host.accept + [warning['code']])}")
        return plan["to"]

    def move_primary(self, target):
        accepted = [f"--accept={code}" for code in self.host.accept]
        answer = self.run("switchover", "--from", self.host.node, "--to", target, *accepted, "--yes", "--wait", str(max(self.host.seconds, 600)), "--output", "json")
        if answer.returncode:
            messages = [line for line in answer.stderr.splitlines() if not re.search(r"\(\d+ s [^()]*\)$", line)]  # without the lines of progress
            raise Problem(" ".join(messages[-3:]) + ".")
        self.epoch = int(json.loads(answer.stdout)["epoch"])
        self.wait(self.require_redundant)


def main():
    host = dict(command={}, seconds=dict(type="int"), cluster={}, node={}, is_manager=dict(type="bool"), poolers=dict(type="int"), virtual_ip={},
                accept=dict(type="list", elements="str"))
    module = AnsibleModule(dict(step=dict(required=True, choices=["leave", "confirm", "return"]), host=dict(type="dict", required=True, options=host),
                                before=dict(type="int", required=True)))
    step = Step(SimpleNamespace(**module.params["host"]), module.params["before"], module.params["step"] != "return", module.params["step"] == "confirm")
    try:
        if module.params["step"] != "leave":
            step.wait(step.require_redundant)
        elif successor := step.wait(step.find_successor):
            step.move_primary(successor)
        module.exit_json(changed=step.epoch != module.params["before"], epoch=step.epoch)
    except (Problem, OSError) as problem:
        module.fail_json(msg=str(problem))


if __name__ == "__main__":
    main()
