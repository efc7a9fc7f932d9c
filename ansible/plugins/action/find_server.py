"""Checks what a host says about its running server. The check runs on the operator's machine, because root on the host could skip it there."""

import re

from ansible.errors import AnsibleActionFail

from ansible.plugins.action import ActionBase

# These values become variables, also of other hosts, and go into root's commands and files. So they must mean nothing to a shell or to Jinja.
PATH = re.compile(r"(/[\w.+@-]+( [\w.+@-]+)*)+")
HOST = re.compile(r"[\w.*%-]+|\[[\w.:%-]+\]")
UNIT = re.compile(r"(\w[\w.:@-]*)?")
NUMBER = re.compile(r"[0-9]{1,5}")
PATH_KEYS = ("bin_dir", "config_file", "hba_file")


def require_plain(pattern, value):
    if not pattern.fullmatch(str(value)):
        raise AnsibleActionFail(f"The server uses {value!r}, whose characters are not safe in a script. Choose a plain name for it, and restart PostgreSQL. "
                                "Nothing was changed.")
    return str(value)


def copy_checked(answer, expected):
    """Returns only the known keys of the module's answer."""
    server = answer["server"]
    checked = dict(
        version=int(require_plain(NUMBER, server["version"])),
        data_dir=expected if server["data_dir"] == expected else require_plain(PATH, server["data_dir"]),
        port=int(require_plain(NUMBER, server["port"])),
        socket=require_plain(PATH, server["socket"]),
        listen=[require_plain(HOST, host) for host in server["listen"]],
        paths={key: require_plain(PATH, server["paths"][key]) for key in PATH_KEYS if key in server["paths"]},
    )
    return dict(changed=False, server=checked, unit=require_plain(UNIT, answer["unit"]), health_port_taken=bool(answer["health_port_taken"]))


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        answer = self._execute_module(task_vars=task_vars)
        # Only the message is passed on, because other keys of a failed answer could tell Ansible to ignore the failure.
        if answer.get("failed"):
            return dict(failed=True, msg=f"{answer.get('msg', '')} {answer.get('module_stderr', '')}".strip())
        return copy_checked(answer, self._task.args["expected"])
