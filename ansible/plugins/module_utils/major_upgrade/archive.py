"""Keeps the WAL of the two versions apart. pg_upgrade goes back to timeline 1, so names of WAL files and history files repeat."""

import os
import re
from pathlib import Path

from .host import as_root, require, run


def command(server):
    if server.ask("show archive_mode") == "off":
        return ""
    return server.ask("select coalesce(nullif(current_setting('archive_library', true), ''), current_setting('archive_command'))")


def pgbackrest(archive_command):
    """Returns the program with the options that name its stanza; nothing for another tool."""
    program = re.match(r"(\S*/)?pgbackrest(?= .*archive-push)", archive_command)
    options = re.findall(r"""(--(?:stanza|config[a-z-]*))[= ]["']?([^\s"']+)""", archive_command)
    return [program[0], *map("=".join, options)] if program else []


def check_pgbackrest(tool, version, oldest):
    installed = run(tool[0], "version")
    require(list(map(int, re.findall(r"\d+", installed))) >= oldest,
            f"{installed} cannot archive for PostgreSQL {version}. Install {oldest[0]}.{oldest[1]} or newer, also on a repository host.")


def configuration_files(tool):
    named = [Path(option.split("=", 1)[1]) for option in tool if option.startswith("--config")]
    places = [Path("/etc/pgbackrest.conf"), Path("/etc/pgbackrest"), *named]
    return [file for place in places for file in (place.rglob("*.conf") if place.is_dir() else [place]) if file.exists()]


def point_pgbackrest_to(tool, old, new):
    for file in configuration_files(tool):
        with file.open(encoding="utf-8", errors="surrogateescape") as source:
            text, count = re.subn(rf"(?m)^((pg|db)\d*-path *= *){re.escape(str(old.data))}/? *$", rf"\g<1>{new.data}", source.read())
            if count:
                # postgres can choose the name, and lead it elsewhere at any time. So root writes to the very file that postgres has read.
                with as_root():
                    Path(f"/proc/self/fd/{source.fileno()}").write_text(text, "utf-8", "surrogateescape")  # its owner and its rights stay
                os.fsync(source.fileno())
