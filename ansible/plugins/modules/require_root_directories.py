#!/usr/bin/python
"""Refuses a host on which another user could redirect what root writes."""

import grp
import os
import pwd
import shlex
import stat
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: require_root_directories
short_description: Fails unless only root can change some directories
description:
  - It changes nothing. It also checks each directory on the way, and the links that another user may have left behind.
  - A missing directory passes if only root can create it.
author: Primacy
options:
  directories:
    description: The absolute paths of the directories to which root writes.
    type: list
    elements: str
    required: true
"""


def find_group_of(uid):
    try:
        return grp.getgrgid(pwd.getpwuid(uid).pw_gid).gr_name
    except KeyError:
        return "root"


def list_repairs_on_the_way(path):
    """Yields the commands after which only root decides where this path leads. An ACL that lets a user write shows in the group's bits."""
    for part in reversed([path, *path.parents]):
        if not os.path.exists(part) and not part.is_symlink():
            return
        status, name = part.lstat(), shlex.quote(str(part))
        if part.is_symlink() and status.st_uid != 0:
            yield f"rm {name}"
            return
        if part.is_symlink():
            if os.path.exists(part):
                yield from list_repairs_on_the_way(part.parent.resolve() / os.readlink(part))
        elif status.st_uid != 0:
            # The former owner can still read the files.
            yield f"chown root:{find_group_of(status.st_uid)} {name} && chmod g=rx,o-w {name}"
        elif status.st_mode & (stat.S_IWGRP | stat.S_IWOTH):
            yield f"chmod go-w {name}"


def list_repairs(directories):
    repairs = []
    for directory in map(Path, directories):
        repairs += list_repairs_on_the_way(directory)
        if directory.is_dir() and not (directory.is_symlink() and directory.lstat().st_uid != 0):
            repairs += [f"rm {shlex.quote(str(entry))}" for entry in sorted(directory.iterdir()) if entry.is_symlink() and entry.lstat().st_uid != 0]
    return list(dict.fromkeys(repairs))


def main():
    module = AnsibleModule(dict(directories=dict(type="list", elements="str", required=True)), supports_check_mode=True)
    if repairs := list_repairs(module.params["directories"]):
        module.fail_json(msg="Another user can change a directory to which root writes, or has left a link there, and could become root through it. "
                             f"Nothing was changed. Look at these paths, and then run as root on this host: {' && '.join(repairs)}")
    module.exit_json()


if __name__ == "__main__":
    main()
