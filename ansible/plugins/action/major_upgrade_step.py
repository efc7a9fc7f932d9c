"""Keeps the steps short for which clients wait: it starts them without a module, and carries the new catalogs in the same task."""

import json
import os
import shlex

from ansible import constants
from ansible.plugins.action import ActionBase

# The catalogs pass through this machine, because the hosts may have no SSH to each other. They contain the hashes of passwords.
# Ansible's temporary directories are private. It deletes this one at the end of the run, and that of a host after the task.
CATALOGS = os.path.join(constants.DEFAULT_LOCAL_TMP, "catalogs.zip")
# Their arguments go on a command line, so they must contain no secret. The first one compiles the code before clients wait.
QUICK_STEPS = ("prepare", "stop", "convert", "stop_standby", "choose", "link", "open", "await_commits")


class ActionModule(ActionBase):
    """Uses protected methods, as Ansible's own action `script` does. A module could carry the catalogs only in memory, as JSON."""

    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        step, given = self._task.args["step"], dict(self._task.args.get("given", {}))
        if step not in QUICK_STEPS:
            return self._execute_module(task_vars=task_vars)
        if step in ("prepare", "convert", "link"):
            given["catalogs"] = os.path.join(self._make_tmp_path(), "catalogs.zip")
        if step == "link":
            self._connection.put_file(CATALOGS, given["catalogs"])
        result = self._run_command(*task_vars["primacy_look"]["command"], step, json.dumps(given))
        if result.get("has_packed"):
            self._connection.fetch_file(given["catalogs"], CATALOGS)
        return result

    def _run_command(self, *command):
        # With any input, SSH makes no terminal, as for a pipelined module. sudo may kill a command whose terminal hangs up.
        done = self._low_level_execute_command(shlex.join(command), in_data=b"\n" if self._is_pipelining_enabled("new") else None)
        answers = [line for line in done["stdout_lines"] if line.startswith('{"')]  # a login may print other lines
        return json.loads(answers[-1]) if done["rc"] == 0 and answers else dict(failed=True, msg=done["stdout"] + done["stderr"])
