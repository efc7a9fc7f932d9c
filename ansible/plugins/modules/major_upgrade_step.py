#!/usr/bin/python
"""Does one step of a major upgrade on one host."""

import fcntl
import os
import signal

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.major_upgrade.host import Problem, become_postgres, require, run
from ..module_utils.major_upgrade.server import WORK
from ..module_utils.major_upgrade.steps import HOME, Steps

DOCUMENTATION = """
module: major_upgrade_step
short_description: Does one step of the playbook major_upgrade
description: Only for that playbook, which keeps the steps of all hosts in a safe order.
author: Primacy
options:
  step:
    description: The name of the step.
    type: str
    required: true
  given:
    description: What the step needs to know.
    type: dict
    default: {}
"""


def main():
    module = AnsibleModule(dict(step=dict(required=True), given=dict(type="dict", default={})), supports_check_mode=True)
    step = module.params["step"]
    # A step outlasts its connection, and the next run waits for it.
    signal.signal(signal.SIGHUP, lambda *_: None)
    os.umask(0o022)
    HOME.mkdir(exist_ok=True)
    fcntl.flock(os.open(HOME, os.O_RDONLY), fcntl.LOCK_EX)
    become_postgres()
    try:
        if WORK.exists():
            run("flock", WORK, "true")
        steps = Steps()
        has_work = steps.progress or step in ("look", "check")
        require(has_work or step not in ("prepare", "stop", "convert", "pack", "link"), "Another run of the playbook has undone this one.")
        result = has_work and getattr(steps, step)(**module.params["given"]) or {}
    except (Problem, OSError) as problem:
        result = dict(failed=True, msg=str(problem))
    finally:
        os.seteuid(0)
    module.exit_json(changed=step in ("stop", "convert", "link", "open"), **result)


if __name__ == "__main__":
    main()
