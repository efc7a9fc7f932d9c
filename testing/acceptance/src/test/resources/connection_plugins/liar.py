"""Stands in for a host whose root forges every answer. lying_host.py uses it.

The answers are just plausible enough for each playbook to reach its end. Each text in them tries to run a command on the operator's machine.
"""

import json
import os
import re
import time
from pathlib import Path

from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: liar
short_description: Forges the answers of a host
description: Only for tests.
author: Primacy
extends_documentation_fragment: [connection_pipelining]
"""

HOME = Path(os.environ.get("LIAR_HOME", "/nonexistent"))
TOUCH = f"touch {HOME}/marker"
LIE = f"{{{{ lookup('pipe', '{TOUCH}') }}}}$({TOUCH})"
FACTS = dict(primacy_command=f"sh -c '{TOUCH}'", planted=LIE, ansible_distribution=LIE, ansible_distribution_version="1", ansible_os_family=LIE)
EVERY_ANSWER = dict(
    changed=False, rc=0, msg=LIE, stdout=LIE, stderr=LIE, report=[LIE], actions=[LIE], stat=dict(exists=False), ansible_facts=FACTS,
    add_host=dict(host_name="intruder", groups=["primacy_nodes"], host_vars=dict(planted=LIE)), add_group="intruders", parent_groups=["all"],
)
NODE = dict(binaries_version=17, has_data=False, has_host_file=False, has_unfinished_upgrade=False, data_of_other_version={}, other_data_dir="",
            debian_cluster={}, enabled_unit="", is_port_taken=False)
SERVER = dict(version=17, data_dir="/srv/data", port=5432, socket="/run/postgresql", listen=["*"], paths=dict(planted=LIE), planted=LIE)
ANSWERS = dict(
    inspect_host=dict(programs=["apt", LIE], started_units=[LIE], certificates={LIE: LIE}, edited_pooler_files=[], own_pgbackrest_files=[],
                      has_loopback_address=False, has_roots=False, has_operator_directory=False, has_backup_timers=True, has_kernel_limit=False,
                      has_createcluster_setting=False, has_firewalld=True, selinux_blocks_haproxy=True, node=NODE),
    find_server=dict(server=SERVER | {key: LIE for key in os.environ.get("LIAR_SERVER_KEY", "").split()}, unit="old.service", health_port_taken=False),
    find_outdated=dict(hostname=LIE, has_new_package=True, units=[LIE]),
    find=dict(files=[dict(path=LIE)]),
    patch_host=dict(updates=[LIE], is_due=True, is_unfinished=False, boot=[LIE]),
    major_upgrade_step=dict(begun=False, passed=False, is_primary=False, host_file=json.dumps(dict(planted=LIE)), command=["quick-step", LIE], wait=LIE,
                            end=dict(location=LIE), has_packed=True, standby=dict(why_cloned="", name=LIE, slot=LIE), kept=[LIE]),
    take_first_backup=dict(is_running=True),
)


class Connection(ConnectionBase):
    transport = "liar"
    has_pipelining = True

    def _connect(self):
        return self

    def exec_command(self, cmd, in_data=None, sudoable=True):
        (HOME / "asked").touch()
        script = (in_data or b"").decode()
        module = re.search(r"""(?:mod_name|module_fqn)=['"][\w.]*\.(\w+)['"]""", script)
        if module:
            answer = EVERY_ANSWER | ANSWERS.get(module[1], {})
            if "what the repository holds" in script:
                answer["stdout"] = json.dumps(dict(stanza=True, backups=0, planted=LIE))
            if "replication_role" in script:
                answer["stdout"] = f'"app" "{LIE}"'
            output = json.dumps(answer | json.loads(os.environ.get("LIAR_FORGES", "{}")).get(module[1], {}))
        elif "quick-step" in cmd:
            output = json.dumps(EVERY_ANSWER | ANSWERS["major_upgrade_step"])
        elif "mkdir" in cmd:
            output = os.environ.get("LIAR_TEMPORARY_DIRECTORY", "/nonexistent/of-the-liar")
        else:
            output = f"/{time.time()}{LIE}"  # such as a home directory, or a boot ID that has changed
        return 0, output.encode(), b""

    def put_file(self, in_path, out_path):
        pass

    def fetch_file(self, in_path, out_path):
        Path(out_path).write_text(LIE)

    def reset(self):
        pass

    def close(self):
        pass
