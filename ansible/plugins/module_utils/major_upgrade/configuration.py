"""Carries settings, client rules and certificates from the old directories to the new ones."""

import os
import re

from .host import make_directory, read, require, write

# Files that count although no other file names them.
DEFAULTS = {"postgresql.auto.conf", "pg_ident.conf", "server.crt", "server.key", "start.conf", "pg_ctl.conf", "environment"}
MOST_BYTES = 16 << 20
# A release may put certificates there. They stay in use until the adoption.
SPARE_ROOM = "pgsql_tmp.primacy"


def is_data(entry):
    return entry.is_dir() and (entry.name in ("base", "global") or entry.name.startswith("pg_"))


def directories(old, new):
    """Returns the new directory for each old one."""
    return {old.config_file.parent: new.config_file.parent, old.data: new.data}


def with_new_paths(text, old, new):
    paths = {str(path): str(target) for source, target in directories(old, new).items() for path in (source, source.resolve())}
    pattern = "|".join(map(re.escape, sorted(paths, key=len, reverse=True)))
    return re.sub(rf"(?<![\w./-])({pattern})(?![\w.-]|/{SPARE_ROOM})", lambda found: paths[found[0]], text)


def find(old, new):
    """Returns the files in the directories of the running old server that its configuration names, directly or through other files."""
    logs = old.data / old.ask("show log_directory")
    candidates = {entry for directory in directories(old, new) for entry in directory.iterdir()
                  if not is_data(entry) and entry != logs and entry.name != SPARE_ROOM and not new.data.is_relative_to(entry)}
    names = DEFAULTS | {old.config_file.name, old.hba_file.name}
    found = []
    while named := {entry for entry in candidates if entry.name in names}:
        candidates -= named
        for entry in named:
            files = [entry] if entry.is_symlink() else [entry, *sorted(entry.rglob("*"))]
            require(sum(file.lstat().st_size for file in files) < MOST_BYTES,
                    f"The configuration names {entry}, which is too large for a part of it. Move it out of {entry.parent}.")
            found += files
            for file in files:
                text = (os.readlink(file) + "\n" if file.is_symlink() else "") + (read(file) if file.is_file() else "")
                names |= set(re.findall(r"[\w.+-]+", re.sub("#.*", "", text)))
    return found


def override(data, name, value):
    file = data / "postgresql.auto.conf"
    write(file, read(file) + f"\n{name} = '{value}'\n", file.stat().st_mode & 0o777)


def copy(old, new, data=None):
    """With `data`, the files of the data directory go there instead."""
    versions = old.version(), new.version()
    for file in find(old, new):
        source, directory = (old.data, data or new.data) if file.is_relative_to(old.data) else (old.config_file.parent, new.config_file.parent)
        target = directory / file.relative_to(source)
        make_directory(directory, source.stat().st_mode & 0o777)
        if file.is_symlink() and file.suffix != ".conf":
            target.unlink(missing_ok=True)
            target.symlink_to(with_new_paths(os.path.normpath(file.parent / os.readlink(file)), old, new))
        elif file.is_dir():
            target.mkdir(file.stat().st_mode & 0o777 | 0o700, exist_ok=True)
        elif file.name == "start.conf" and target.exists():
            continue  # since the release, the old one lets Debian start the server
        elif file.is_file():
            text = with_new_paths(read(file), old, new)
            # Debian has the version in these two.
            text = re.sub(rf"(?m)^((cluster_name|external_pid_file) *= *'(\S*/)?){versions[0]}(?=[/-])", rf"\g<1>{versions[1]}", text)
            # PostgreSQL refuses a key of its own user that the group may read.
            write(target, text, 0o600 if "PRIVATE KEY" in text else file.stat().st_mode & 0o777)
