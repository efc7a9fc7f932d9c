"""Runs one step on this host, inside Ansible's module or as a command."""

import fcntl
import json
import os
import signal
import sys

from .host import Problem, become_postgres, require, run, write
from .server import WORK
from .steps import HOME, Steps


def run_step(step, given):
    # A step outlasts its connection, and the next run waits for it.
    signal.signal(signal.SIGHUP, lambda *_: None)
    os.umask(0o022)
    HOME.mkdir(exist_ok=True)
    fcntl.flock(os.open(HOME / "lock", os.O_RDONLY | os.O_CREAT, 0o600), fcntl.LOCK_EX)  # whoever can open it can hold it
    become_postgres()
    try:
        if WORK.exists():
            run("flock", WORK, "true")
        steps = Steps()
        has_work = steps.progress or step in ("look", "check")
        require(has_work or step not in ("prepare", "stop", "convert", "stop_standby", "choose", "link"), "Another run of the playbook has undone this one.")
        result = has_work and getattr(steps, step)(**given) or {}
    except (Problem, OSError) as problem:
        result = dict(failed=True, msg=str(problem))
    finally:
        os.seteuid(0)
        os.setegid(0)
    return dict(result, changed=step in ("stop", "convert", "stop_standby", "link", "open"))


def install():
    """Copies this code to the host, and returns the command for `main`. It starts much faster than a module, which compiles all its code each time."""
    top, prefix = HOME / "python", __package__.rpartition(".")[0] + "."
    (top / "module_utils/major_upgrade").mkdir(parents=True, exist_ok=True)
    for name, module in list(sys.modules.items()):
        if name.startswith(prefix) and name != __package__:
            write(top / "module_utils" / f"{name.removeprefix(prefix).replace('.', '/')}.py", module.__spec__.loader.get_source(name), 0o644)
    return [sys.executable, "-I", "-c", f"import sys; sys.path.insert(0, '{top}'); from module_utils.major_upgrade import runner; runner.main()"]


def main():
    print(json.dumps(run_step(sys.argv[1], json.loads(sys.argv[2]))))
