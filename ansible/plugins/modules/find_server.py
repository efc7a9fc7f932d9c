#!/usr/bin/python
"""Reads the version, the paths and the systemd unit of this host's running server."""

import json
import os
import re
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import Problem, is_active, is_listened_on, run, run_as_postgres
from ..module_utils.session import build_environment

DOCUMENTATION = """
module: find_server
short_description: Describes the running server for the playbook adopt
description: It changes nothing. Its action, on the operator's machine, refuses names that are not safe in a script.
author: Primacy
options:
  expected:
    description: The data directory that the inventory expects. It chooses among several servers.
    type: str
    required: true
  user:
    description: The superuser.
    type: str
    required: true
"""

HEALTH_PORT = 8008
SETTINGS = """select json_object_agg(name, setting) from pg_settings
  where name in ('config_file', 'hba_file', 'listen_addresses', 'server_version_num')"""


def postmasters():
    """Yields the lines of postmaster.pid for each server outside of containers. pg_lsclusters knows only Debian's."""
    for process in Path("/proc").glob("[0-9]*"):
        try:
            is_postgres = (process / "comm").read_bytes() in (b"postgres\n", b"postmaster\n")
            if is_postgres and not (process / "cmdline").read_bytes().startswith(b"postgres: "):
                lines = run_as_postgres("cat", f"/proc/{process.name}/cwd/postmaster.pid").stdout.split("\n")
                if lines[0] == process.name:
                    yield lines
        except OSError:
            pass


def link(pid, name):
    """In a container, root may not read the links of another user's process."""
    return run_as_postgres("readlink", f"/proc/{pid}/{name}").stdout.strip()


def choose(expected):
    servers = list(postmasters())
    if not servers:
        raise Problem("No PostgreSQL server of the user postgres runs on this host. Start it, or add the host later with the playbook site.")
    chosen = [lines for lines in servers if os.path.realpath(lines[1]) == os.path.realpath(expected)] or servers
    if len(chosen) > 1:
        raise Problem("Several servers run on this host. Set primacy_data_dir to " + " or ".join(lines[1] for lines in chosen) + ".")
    return chosen[0]


def own_unit(pid):
    """Returns the unit whose main process is the postmaster, unless it is Debian's."""
    for unit in re.findall(r"(?m)/([^/\n]+\.service)$", Path("/proc", pid, "cgroup").read_text())[:1]:
        if not unit.startswith("postgresql@") and run("systemctl", "show", "--value", "--property=MainPID", "--", unit).stdout.strip() == pid:
            return unit
    return ""


def describe(expected, user):
    pid, data_dir, _, port, socket = choose(expected)[:5]
    if not socket:
        raise Problem("The agent needs a Unix socket. Set unix_socket_directories, and restart PostgreSQL.")
    socket = os.path.normpath(os.path.join(data_dir, socket))
    bin_dir = os.path.dirname(link(pid, "exe"))
    major = re.match(r"\d*", run_as_postgres("cat", "--", f"{data_dir}/PG_VERSION").stdout)[0]
    answer = run_as_postgres("env", *map("=".join, build_environment(major or 0).items()), "timeout", "60", bin_dir + "/psql", "-XAtw",
                             "-h", socket, "-p", port, "-U", user, "-d", "postgres", "-c", SETTINGS)
    if answer.returncode:
        raise Problem(f"The user postgres cannot log in: {answer.stderr.strip()}. The agent needs `local all {user} peer` at the top of pg_hba.conf.")
    settings = json.loads(answer.stdout)
    listen = re.findall(r'[^\s,"]+', settings["listen_addresses"]) or ["localhost"]
    paths = {"bin_dir": bin_dir, "config_file": settings["config_file"], "hba_file": settings["hba_file"]}
    server = {
        "version": int(settings["server_version_num"]) // 10000,
        "data_dir": expected if os.path.realpath(expected) == os.path.realpath(data_dir) else data_dir,
        "port": int(port),
        "socket": socket,
        "listen": [f"[{host}]" if ":" in host else host for host in listen],
        "paths": {key: path for key, path in paths.items() if path not in (data_dir + "/postgresql.conf", data_dir + "/pg_hba.conf")},
    }
    return {"server": server, "unit": own_unit(pid), "health_port_taken": is_listened_on(HEALTH_PORT) and not is_active("primacy-agent")}


def main():
    module = AnsibleModule(dict(expected=dict(required=True), user=dict(required=True)), supports_check_mode=True)
    try:
        module.exit_json(**describe(module.params["expected"], module.params["user"]))
    except Problem as problem:
        module.fail_json(msg=f"{problem} Nothing was changed.")


if __name__ == "__main__":
    main()
