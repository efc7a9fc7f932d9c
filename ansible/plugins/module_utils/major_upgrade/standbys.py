"""Converts a standby as pg_upgrade's manual does: it links its own tables into a copy of the primary's new catalogs (decision 0050)."""

import collections
import json
import os
import re
import shutil
import time
import zipfile

from . import configuration
from .host import make_directory, require, sync_all, write

# Any segment of any fork. The first group names the relation.
RELATION_FILE = re.compile(r"((?:base|global|pg_tblspc)/(?:.*/)?\d+)((?:_fsm|_vm|_init)?(?:\.\d+)?)")
# A standby's copy of a logical slot would keep WAL for ever, and block the synchronization of that slot.
PRIMARY_ONLY = ("pg_replslot/", "pg_stat/", "pg_log/", "pg_upgrade_output.d")
# A standby does not start with less than its primary.
LIMITS = ("max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions", "max_locks_per_transaction")
INDEX = "index.json"
CONTROL = "global/pg_control"

FileState = collections.namedtuple("FileState", "inode size written")


def last_checkpoint(server):
    """Two servers that have stopped cleanly at the same shutdown checkpoint have the same rows. Only one of them may have checksums."""
    if server.control("Database cluster state") not in ("shut down", "shut down in recovery"):
        return {}
    return dict(system=server.control("Database system identifier"), timeline=server.control("Latest checkpoint's TimeLineID"),
                location=server.control("Latest checkpoint location"), checksums=server.control("Data page checksum version"))


def choose(standbys):
    """Returns those that have the proof, and a server to follow. An upstream that is cloned comes only after the adoption."""
    def is_kept(name):
        return name not in standbys or not standbys[name]["why_cloned"] and is_kept(standbys[name]["upstream"])
    return {name: standby for name, standby in standbys.items() if is_kept(name)}


def count_required(rule):
    """Takes synchronous_standby_names, as Primacy writes it."""
    return int(rule.split()[1]) if rule else 0


def walk(server):
    """Returns the names of the directories and files, below the data directory. It follows the links to the WAL and the tablespaces."""
    roots = [entry for entry in server.data.iterdir() if configuration.is_data(entry) and entry.name != "pg_tblspc"]
    directories, files = ["pg_tblspc"], ["PG_VERSION"]
    for root in [*roots, *server.data.glob(f"pg_tblspc/*/PG_{server.version()}_*")]:
        for directory, _, names in os.walk(root, followlinks=True, onerror=_raise):
            directories.append(os.path.relpath(directory, server.data))
            files += [f"{directories[-1]}/{name}" for name in names]
    return [[name for name in names if not name.startswith(PRIMARY_ONLY)] for names in (directories, files)]


def _raise(error):
    if not error.filename.endswith("/lost+found"):
        raise error


def _relations(files):
    """Returns the suffixes of each relation's files."""
    suffixes = collections.defaultdict(list)
    for found in filter(None, map(RELATION_FILE.fullmatch, files)):
        suffixes[found[1]].append(found[2])
    return suffixes


def _describe_relations(server):
    """Returns the inode, size and time of the last write for each file of each relation. A new link changes none of them."""
    def describe(name, suffixes):
        for suffix in suffixes:
            status = os.stat(f"{server.data}/{name}{suffix}")
            # pg_upgrade makes the fork _init again, and leaves out the empty maps and segments that VACUUM leaves behind.
            if suffix == "" or suffix != "_init" and status.st_size > 0:
                yield suffix, FileState((status.st_dev, status.st_ino), status.st_size, status.st_mtime_ns)
    return {name: dict(describe(name, suffixes)) for name, suffixes in _relations(walk(server)[1]).items() if "" in suffixes}


class Snapshot:
    """The files of the stopped primary, while they still equal those of its standbys. Reading their contents would take hours."""

    def __init__(self, old):
        self.old = old
        self.relations = _describe_relations(old)
        if old.control_file.stat().st_mtime_ns % 10**9 == 0:
            time.sleep(1)  # this file system counts whole seconds, and the next write must get another time

    def compare(self, new):
        """Runs after pg_upgrade. Returns the old name of each linked relation, those that have changed,
        and whether old files were written after the old server's end."""
        now, converted = _describe_relations(self.old), _describe_relations(new)
        origins = {files[""].inode: name for name, files in now.items()}
        links = {name: origins[files[""].inode] for name, files in converted.items() if files[""].inode in origins}
        # A map that pg_upgrade has written in a new format counts too. The standby's own one would have the old format.
        changed = [name for name, origin in links.items() if converted[name] != self.relations.get(origin)]
        end = self.old.control_file.with_suffix(".old").stat().st_mtime_ns
        is_old_damaged = any(file.written > end for name, files in now.items() if files != self.relations.get(name) for file in files.values())
        return links, sorted(changed), is_old_damaged


def pack(new, origins, output):
    """Writes the files that pg_upgrade has made, and only the names of the relations that it has linked."""
    directories, files = walk(new)
    links, left_out = {}, set()
    for name, suffixes in _relations(files).items():
        if "_init" in suffixes:  # of an unlogged relation, a standby has only this fork
            left_out.update(name + suffix for suffix in suffixes if suffix != "_init")
        elif name in origins:
            links[name] = origins[name]
            left_out.update(name + suffix for suffix in suffixes)
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as catalogs:
        catalogs.writestr(INDEX, json.dumps(dict(directories=directories, links=links, limits={name: new.read_setting(name) for name in LIMITS})))
        for name in files:
            if name not in left_out:
                catalogs.write(new.data / name, name)
    require(not new.was_last_started_for_clients(), f"Somebody has started {new.data} before the standbys were converted.")


def unpack(old, new, source, wal, own_files):
    """Makes the new data directory. No old file changes before the new server starts."""
    mode = old.data.stat().st_mode & 0o750
    make_directory(new.data, mode)
    new.data.chmod(mode)
    before = os.umask(0o777 ^ mode)
    try:
        _link_disks(old, new, wal, mode)
        shutil.copytree(own_files, new.data, symlinks=True, dirs_exist_ok=True)
        (new.data / "standby.signal").touch()
        own = [new.data / "standby.signal", new.data, *(new.data / file.relative_to(own_files) for file in own_files.rglob("*") if not file.is_symlink())]
        with zipfile.ZipFile(source) as catalogs:
            index = json.loads(catalogs.read(INDEX))
            for name in index["directories"]:
                (new.data / name).mkdir(parents=True, exist_ok=True)
            files = [name for name in catalogs.namelist() if name not in (INDEX, CONTROL)]
            catalogs.extractall(new.data, files)
            _link_relations(old, new, index["links"])
            _check_limits(new, index["limits"])
            # A link needs only its directory synced, because the old server has synced the file when it stopped.
            sync_all([*own, *(new.data / name for name in files + index["directories"]), *new.tablespaces()])
            # It comes last, so that incomplete data cannot start.
            write(new.control_file, catalogs.read(CONTROL).decode("utf-8", "surrogateescape"), mode & 0o640)
    finally:
        os.umask(before)


def _check_limits(new, limits):
    """The upgrade brings a setting into effect that has waited for a restart of the primary."""
    for name, needed in limits.items():
        own = new.read_setting(name)
        require(int(own) >= int(needed), f"This standby would not start, because {name} is {own}, and {needed} on the new primary. Raise it here.")


def _link_disks(old, new, wal, mode):
    (new.data / "pg_tblspc").mkdir()
    for link in old.data.glob("pg_tblspc/*"):  # pg_upgrade keeps their OIDs
        if link.is_symlink():
            (new.data / "pg_tblspc" / link.name).symlink_to(link.parent / os.readlink(link))
    if wal:
        make_directory(wal, mode)
        (new.data / "pg_wal").symlink_to(wal)


def _link_relations(old, new, links):
    """Takes all forks from this node, because a visibility map is only true for the pages beside it. Their sizes may differ from the primary's."""
    own = _relations(walk(old)[1])
    for name, origin in links.items():
        require("" in own[origin], f"This standby lacks {old.data}/{origin}, which the primary has. Replace its data with: primacy reinit")
        for suffix in own[origin]:
            os.link(f"{old.data}/{origin}{suffix}", f"{new.data}/{name}{suffix}")
