#!/usr/bin/python
"""Lets the managers create a cluster."""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import Problem, run, split_command, succeeds

DOCUMENTATION = """
module: create_cluster
short_description: Runs C(primacy cluster create) until the cluster exists
description: It runs on the operator's machine. A dry run reports a change, and runs nothing.
author: Primacy
options:
  command:
    description: The command C(primacy). Its words may be quoted as for a shell.
    type: str
    required: true
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  adopt:
    description: Whether the cluster only observes running servers at first.
    type: bool
    default: false
  configuration:
    description: The cluster's configuration as YAML. It may contain passwords.
    type: str
    required: true
"""

ATTEMPTS = 5
# 3: the managers did not answer. 4: they may still create the cluster, or not.
EXIT_CODES_TO_REPEAT = (3, 4)


def create(command, cluster, adopt, configuration):
    primacy = split_command(command)
    for _ in range(ATTEMPTS):
        done = run(*primacy, "cluster", "create", cluster, *(["--adopt"] if adopt else []), "--file", "-", "--timeout", "60", stdin=configuration)
        if done.returncode not in EXIT_CODES_TO_REPEAT:
            # The managers refuse a cluster that an earlier attempt has created after all.
            if done.returncode == 0 or succeeds(*primacy, "config", "show", cluster):
                return
            break
    raise Problem((done.stdout + done.stderr).strip())


def main():
    module = AnsibleModule(dict(command=dict(required=True), cluster=dict(required=True), adopt=dict(type="bool", default=False),
                                configuration=dict(required=True, no_log=True)), supports_check_mode=True)
    try:
        if not module.check_mode:
            create(**module.params)
    except Problem as problem:
        module.fail_json(msg=str(problem))
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
