"""Keeps the steps short for which clients wait: it starts them without a module, and carries the new catalogs in the same task."""

import json
import os
import re
import shlex

from ansible.errors import AnsibleActionFail

from ansible import constants
from ansible.plugins.action import ActionBase

# The catalogs pass through this machine, because the hosts may have no SSH to each other. They contain the hashes of passwords.
# Ansible's temporary directories are private. It deletes this one at the end of the run, and that of a host after the task.
CATALOGS = os.path.join(constants.DEFAULT_LOCAL_TMP, "catalogs.zip")
# Their arguments go on a command line, so they must contain no secret. The first one compiles the code before clients wait.
QUICK_STEPS = ("prepare", "stop", "convert", "stop_standby", "choose", "link", "open", "await_commits")
# Ansible acts on other keys of an action's result, such as add_host. It removes them only from the answer of a module.
RESULT_KEYS = ("changed", "failed", "msg", "report", "end", "has_packed", "standby", "kept")


class ActionModule(ActionBase):
    """Uses protected methods, as Ansible's own action `script` does. A module could carry the catalogs only in memory, as JSON."""

    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        step, given = self._task.args["step"], dict(self._task.args.get("given", {}))
        if step not in QUICK_STEPS:
            return self._execute_module(task_vars=task_vars)
        if step in ("prepare", "convert", "link"):
            given["catalogs"] = os.path.join(self._make_plain_tmp_path(), "catalogs.zip")
        if step == "link":
            self._connection.put_file(CATALOGS, given["catalogs"])
        result = self._run_command(*task_vars["primacy_look"]["command"], step, json.dumps(given))
        if step == "convert" and result.get("has_packed"):
            self._connection.fetch_file(given["catalogs"], CATALOGS)
        return result

    def _make_plain_tmp_path(self):
        """The host names this directory. sftp reads quotes differently than a shell, so a forged name could choose the file that this machine writes."""
        path = self._make_tmp_path()
        if not re.fullmatch(r"/[\w./@+-]*", path):
            raise AnsibleActionFail(f"The temporary directory {path!r} has characters that are not safe for sftp. Set ansible_remote_tmp to a plain path.")
        return path

    def _run_command(self, *command):
        # With any input, SSH makes no terminal, as for a pipelined module. sudo may kill a command whose terminal hangs up.
        done = self._low_level_execute_command(shlex.join(command), in_data=b"\n" if self._is_pipelining_enabled("new") else None)
        answers = [line for line in done["stdout_lines"] if line.startswith('{"')]  # a login may print other lines
        if done["rc"] != 0 or not answers:
            return dict(failed=True, msg=done["stdout"] + done["stderr"])
        return {key: value for key, value in json.loads(answers[-1]).items() if key in RESULT_KEYS}
