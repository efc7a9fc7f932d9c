"""Programs and files of this host. Work is done as postgres, so that a link in that user's directories cannot mislead root."""

import contextlib
import os
import pwd
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor


class Problem(Exception):
    """Ends a step. Its text is for the operator."""


def require(condition, message):
    if not condition:
        raise Problem(message)


def become_postgres():
    user = pwd.getpwnam("postgres")
    os.initgroups(user.pw_name, user.pw_gid)
    os.setegid(user.pw_gid)
    os.seteuid(user.pw_uid)


@contextlib.contextmanager
def as_root():
    user, group = os.geteuid(), os.getegid()
    os.seteuid(0)
    os.setegid(0)
    try:
        yield
    finally:
        os.setegid(group)
        os.seteuid(user)


AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"]


def run(*command, root=False, cwd="/", text="", **variables):
    """Returns the output of a program. The program goes on if the connection to this host breaks."""
    environment = dict(PATH=os.environ["PATH"], HOME=os.path.expanduser("~postgres"), LANG="C.UTF-8", **variables)
    with as_root():
        done = subprocess.run(([] if root else AS_POSTGRES) + list(map(str, command)), cwd=cwd, env=environment, input=text,
                              capture_output=True, encoding="utf-8", errors="replace", start_new_session=True, check=False)
    require(done.returncode == 0, last_lines(done.stdout + done.stderr) or f"{command[0]} has ended with exit code {done.returncode}.")
    return done.stdout.strip()


def measure(work, *arguments, **named):
    """Does the work, and returns its seconds."""
    begun = time.monotonic()
    work(*arguments, **named)
    return time.monotonic() - begun


def last_lines(text, count=12):
    """Also keeps the error of pg_restore, which a long statement may follow."""
    lines = [line for line in text.splitlines() if line.strip("- ") and not line.endswith("  ok")]
    return "\n".join([line for line in lines[:-count] if "pg_restore: error" in line] + lines[-count:])


def read(file):
    return file.read_text("utf-8", "surrogateescape") if file.exists() else ""


def write(file, text, mode=0o600):
    """Replaces a file at once, and durably."""
    draft = file.with_name(file.name + ".draft")
    draft.unlink(missing_ok=True)
    draft.touch(0o600)
    draft.write_text(text, "utf-8", "surrogateescape")
    draft.chmod(mode)
    sync(draft)
    rename(draft, file)


def create_for_directory_owner(file):
    """Opens a new file in the private directory of Ansible's user, who fetches it without sudo."""
    with as_root():
        output = file.open("xb")
        os.fchmod(output.fileno(), 0o600)
        os.fchown(output.fileno(), file.parent.stat().st_uid, -1)
    return output


def rename(source, target):
    source.rename(target)
    sync(target.parent)


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def sync_all(paths):
    """Syncs many at a time, so that they share the commits of the file system's journal."""
    with ThreadPoolExecutor(16) as threads:
        list(threads.map(sync, paths))


def make_directory(path, mode=0o700):
    """Makes a directory that belongs to postgres, also where only root may."""
    if path.exists():
        return
    make_directory(path.parent, 0o755)
    try:
        path.mkdir(mode)
    except PermissionError:
        require(not _can_redirect(path.parent), f"The user postgres cannot create {path}, but could lead root elsewhere on the way to it. "
                                                "Look for a link there, or create that directory for postgres.")
        owner = os.geteuid(), os.getegid()
        with as_root():
            path.mkdir(mode)
            os.lchown(path, *owner)


def _can_redirect(path):
    """Whether this user can change where the path leads. It goes down from /, so a part that has passed stays as it is."""
    return any(_can_redirect(part.parent / os.readlink(part)) if part.is_symlink()
               else part.stat().st_uid == os.geteuid() or os.access(part, os.W_OK, effective_ids=True)
               for part in reversed([path, *path.parents]))


def delete(path):
    """Deletes a directory. A link or a mount point is only emptied."""
    for entry in path.glob("*"):
        if entry.is_dir() and not entry.is_symlink():
            shutil.rmtree(entry)
        else:
            entry.unlink()
    with contextlib.suppress(OSError):
        path.rmdir()


def existing(path):
    return next(each for each in [path, *path.parents] if each.exists())


def is_mount_point(path):
    return run("findmnt", "--first-only", "--noheadings", "--output=TARGET", "--target", path) == str(path.resolve())
