"""Runs the programs that the modules need."""

import os
import shlex
import subprocess

NOT_FOUND = 127


class Problem(Exception):
    """Ends a module. Its text is for the operator."""


def split_command(text):
    """Returns the words of a command from the inventory. Its program may be written with ~ or $HOME."""
    program, *arguments = shlex.split(text)
    return [os.path.expanduser(os.path.expandvars(program)), *arguments]


def run(*command, stdin="", cwd=None):
    """Returns the ended process, with the exit code 127 if the program is missing.

    The program gets neither Ansible's terminal nor its input, through which it could forge the result of the task.
    """
    words = list(map(str, command))
    try:
        return subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace", check=False, cwd=cwd, start_new_session=True)
    except FileNotFoundError:
        return subprocess.CompletedProcess(words, NOT_FOUND, "", f"{words[0]}: command not found\n")


def run_as_postgres(*command):
    """Root runs no program and opens no path that postgres can change."""
    return run("runuser", "--user", "postgres", "--", *command, cwd="/")


def succeeds(*command):
    return run(*command).returncode == 0


def require(*command):
    """Returns the output of a program, and raises a Problem if it fails."""
    done = run(*command)
    if done.returncode:
        raise Problem(f"`{' '.join(done.args)}` has failed: {done.stderr.strip()}")
    return done.stdout


def is_active(unit):
    return succeeds("systemctl", "is-active", "--quiet", unit)


def is_started(unit):
    """Whether a systemd unit runs, and will start again after a reboot."""
    return is_active(unit) and succeeds("systemctl", "is-enabled", "--quiet", unit)


def is_listened_on(port):
    """Whether any TCP socket of this host has this port in the state LISTEN."""
    return succeeds("grep", "-qsE", f":{port:04X} 0+:0000 0A", "/proc/net/tcp", "/proc/net/tcp6")
