#!/usr/bin/python
"""Tells the playbook upgrade whether this host needs an installation or a restart."""

import os

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import is_active, run

DOCUMENTATION = """
module: find_outdated
short_description: Finds a package that is not installed, and processes that are older than their files
description: It changes nothing.
author: Primacy
options:
  package:
    description: The path of Primacy's package on the host.
    type: str
    required: true
  poolers:
    description: The poolers whose adapters the host may run.
    type: list
    elements: str
    default: []
"""

RETURN = """
hostname:
  description: The name under which the pooler adapters of this host report.
  type: str
has_new_package:
  description: Whether the package is newer than the last installation.
  type: bool
units:
  description: The running units that have started before the last change of their program or their configuration.
  type: list
"""

# Each installation touches the jars.
JAR = "/usr/share/primacy/lib/primacy-cli.jar"
HOST_FILE = "/etc/primacy/primacy.yaml"


def is_outdated(unit, files):
    if not is_active(unit):
        return False
    started = run("systemctl", "show", "--timestamp=us", "--property=ExecMainStartTimestamp", "--value", unit).stdout.strip()
    return bool(run("find", *files, "-newermt", started).stdout)


def is_newer(file, other):
    return os.path.exists(file) and (not os.path.exists(other) or os.stat(file).st_mtime_ns > os.stat(other).st_mtime_ns)


def main():
    module = AnsibleModule(dict(package=dict(required=True), poolers=dict(type="list", elements="str", default=[])), supports_check_mode=True)
    files = {"primacy-manager": [HOST_FILE, JAR], "primacy-agent": [HOST_FILE, JAR]}
    files.update({f"primacy-pooler@{pooler}": [JAR] for pooler in module.params["poolers"]})
    module.exit_json(hostname=os.uname().nodename, has_new_package=is_newer(module.params["package"], JAR),
                     units=[unit for unit in files if is_outdated(unit, files[unit])])


if __name__ == "__main__":
    main()
