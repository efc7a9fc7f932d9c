#!/usr/bin/python
"""Repeats a command until it succeeds."""

import os
import time

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import run, split_command

DOCUMENTATION = """
module: repeat_command
short_description: Repeats a command until it succeeds
description: Ansible's own C(until) would print a failure for each attempt. A dry run reports a change, and runs nothing.
author: Primacy
options:
  cmd:
    description: The command. Its words may be quoted as for a shell, but no shell runs it.
    type: str
    required: true
  stdin:
    description: The input of each attempt.
    type: str
    default: ""
  chdir:
    description: The directory in which the command runs.
    type: path
  seconds:
    description: After this time, no further attempt begins, and the task fails with the output of the last one as its message.
    type: int
    required: true
"""

PAUSE_SECONDS = 1


def repeat(command, stdin, seconds):
    """Returns the last attempt."""
    end = time.monotonic() + seconds
    while (done := run(*command, stdin=stdin)).returncode and time.monotonic() < end:
        time.sleep(PAUSE_SECONDS)
    return done


def main():
    module = AnsibleModule(dict(cmd=dict(required=True), stdin=dict(default="", no_log=True), chdir=dict(type="path"), seconds=dict(type="int", required=True)),
                           supports_check_mode=True)
    if module.check_mode:
        module.exit_json(changed=True, rc=0)
    if module.params["chdir"]:
        os.chdir(module.params["chdir"])
    done = repeat(split_command(module.params["cmd"]), module.params["stdin"] + "\n", module.params["seconds"])
    if done.returncode:
        module.fail_json(msg=(done.stdout + done.stderr).strip(), rc=done.returncode)
    module.exit_json(changed=True, rc=0)


if __name__ == "__main__":
    main()
