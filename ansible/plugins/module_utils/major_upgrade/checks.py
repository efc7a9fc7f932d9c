"""Finds what would make the upgrade fail, or lose something, while the old server runs."""

import collections
import contextlib
import copy
import os
import shutil

from . import archive, configuration, standbys
from .host import Problem, as_root, create_for_directory_owner, existing, is_mount_point, measure, read, require
from .server import FIRST_THAT_KEEPS_STATISTICS, WITHOUT_LOGGING, WORK

PROGRAMS = ("postgres", "initdb", "pg_upgrade", "pg_dump", "pg_dumpall", "pg_restore", "pg_ctl", "pg_basebackup", "pg_rewind", "psql", "vacuumdb")
OLDEST_TESTED, NEWEST_TESTED = 15, 19
FIRST_THAT_KEEPS_LOGICAL_REPLICATION = FIRST_THAT_RESTORES_IN_BATCHES = 17
# The old server still holds the memory, and its archive must get nothing from a trial.
TRIAL = dict(shared_buffers="32MB", huge_pages="off", archive_mode="off", logging_collector="off", log_destination="stderr",
             synchronous_standby_names="", external_pid_file=WORK / "trial.pid")


def programs(old, new):
    for program in PROGRAMS:
        require(os.access(new.bin / program, os.X_OK), f"{new.bin / program} is missing. Install the new PostgreSQL with your extensions on each node.")
    require(OLDEST_TESTED <= new.version() <= NEWEST_TESTED,
            f"{new.bin} has PostgreSQL {new.version()}, but Primacy is tested only with PostgreSQL {OLDEST_TESTED} to {NEWEST_TESTED}. "
            "Install one of these versions, and use its binaries.")
    require(new.version() > old.version(), f"This node runs PostgreSQL {old.version()}. Set primacy_postgresql_version to a higher one.")


def places(old, new):
    version = new.version()
    suggestion = (old.data / str(version) if is_mount_point(old.data)
                  else str(old.data).replace(f"/{old.version()}/", f"/{version}/") if str(old.version()) in old.data.parent.parts
                  else f"{old.data}-{version}")
    require(new.data.resolve() != old.data.resolve(),
            f"{old.data} stays as the way back. Set primacy_data_dir to a new directory on the same file system, such as {suggestion}.")
    if old.config_file.parent != old.data:
        require(new.config_file.parent not in (old.config_file.parent, new.data),
                f"{old.config_file.parent} stays as the way back. In primacy_postgres, give config_file and hba_file a new directory, "
                f"such as /etc/postgresql/{version}/main.")
    for key in "config_file", "hba_file":
        expected = configuration.with_new_paths(str(getattr(old, key)), old, new)
        require(str(getattr(new, key)) == expected, f"Set {key} in primacy_postgres to {expected}.")
    for directory in configuration.directories(old, new).values():
        require(not directory.exists() or not any(directory.iterdir()),
                f"{directory} is not empty. Choose another directory, or move it away. `pg_lsclusters` shows whether Debian has made a cluster there.")
    for tablespace in old.tablespaces():
        require(not any(tablespace.glob(f"PG_{version}_*")), f"{tablespace} already has data of PostgreSQL {version}. Move them away.")
    wal = old.data / "pg_wal"
    require(new.wal_dir or not (wal.is_symlink() or is_mount_point(wal)),
            f"The WAL is in {wal.resolve()}. To keep it on that disk, set wal_dir in primacy_postgres to a directory there.")


def count_catalog_bytes(server):
    return server.sum_over_databases("select sum(pg_total_relation_size(oid)) from pg_class"
                                     " where relnamespace = 'pg_catalog'::regnamespace and relkind = 'r' and relname <> 'pg_largeobject'")


def missing_space(old, new, is_linked):
    if is_linked:
        # pg_upgrade links the tables. It writes only the catalogs, and WAL for them.
        size = count_catalog_bytes(old)
        needs = [(new.data, 3 * size), (WORK, size)]
    else:
        sizes = old.column("select json_build_array(pg_tablespace_location(oid), pg_tablespace_size(oid)) from pg_tablespace")
        needs = [(new.data / location, size * 11 // 10) for location, size in sizes]
    needs.append((new.data / (new.wal_dir or ""), 8 * int(old.control("Bytes per WAL segment"))))
    by_disk = collections.Counter()
    for path, size in needs:
        place = existing(path)
        by_disk[place.stat().st_dev] += size
        needed, free = by_disk[place.stat().st_dev], shutil.disk_usage(place).free
        if needed > free:
            return f"The new data need {needed >> 20} MB in {place}, beside the old ones, but only {free >> 20} MB are free."
    return ""


def room_for_catalogs(old, file):
    """The packed catalogs pass through Ansible's temporary directory."""
    needed = count_catalog_bytes(old) // 2
    create_for_directory_owner(file).close()
    with as_root():
        file.unlink()
        require(shutil.disk_usage(file.parent).free > needed,
                f"The catalogs need {needed >> 20} MB in {file.parent.parent}. Make room, or set ansible_remote_tmp to another directory.")


def risks(old, new, is_primary, is_linked):
    """Yields what the operator may accept: its name, and a description."""
    if lack := missing_space(old, new, is_linked):
        require(not is_linked, f"{lack} Make room.")
        yield "space", f"{lack} This standby is only cloned when there is room."
    loses = old.version() < FIRST_THAT_KEEPS_LOGICAL_REPLICATION
    slots = old.column("select slot_name from pg_replication_slots s where slot_type = 'logical' and not temporary"
                       " and to_jsonb(s) ->> 'synced' is distinct from 'true'")
    if slots and (loses or not is_primary):
        yield "slots", f"The upgrade loses the logical slots {', '.join(slots)}. Their consumers miss all changes until you create them again."
    if is_primary and loses and (subscriptions := old.column("select subname from pg_subscription")):
        yield "subscriptions", f"The upgrade disables the subscriptions {', '.join(subscriptions)}, and they forget their tables and positions."
    command = archive.command(old)
    if tool := archive.pgbackrest(command):
        if "-path" in command and str(old.data) in command:
            yield "archive", f"archive_command names {old.data}. Write pg1-path into the configuration of pgBackRest instead."
        elif any("-host" in read(file) for file in archive.configuration_files(tool)):
            yield "archive", f"pgBackRest uses another host. After the upgrade, backups fail until each pg-path there is {new.data}."
    elif command not in ("", ":", "true", "/bin/true", "/usr/bin/true") and "PG_VERSION" not in command:
        yield "archive", ("The new server would archive into the same place, under names that the old one may have used. "
                          "Give each version its own directory, with $(cat PG_VERSION) in archive_command.")


def missing_standbys(rule, count):
    if count >= max(1, standbys.count_required(rule)):
        return ""
    return f"Too few standbys are kept. Until a clone has ended, commits would reach only {count} of them, and there may be no failover."


@contextlib.contextmanager
def _start_trial(new, **settings):
    """Starts the new, empty server with the old configuration."""
    trial = copy.copy(new)
    trial.socket = WORK
    try:
        trial.start_closed(**TRIAL, **settings)
    except Problem as problem:
        raise Problem(f"{problem}\nThose files were copies. Correct the old ones, or the `parameters` that Primacy writes into primacy.conf.") from problem
    try:
        yield trial
    finally:
        trial.stop()


def trial_start(old, new):
    with _start_trial(new) as trial:
        available = trial.column("select name from pg_available_extensions", "template1")
        for database in old.databases():
            missing = sorted(set(old.column("select extname from pg_extension", database)) - set(available))
            require(not missing, f"PostgreSQL {new.version()} lacks the extensions {', '.join(missing)} of the database {database}. Install or drop them.")
        for name in old.column("select distinct split_part(unnest(setconfig), '=', 1) from pg_db_role_setting"):
            require(not name.isidentifier() or trial.ask(f"select current_setting('{name}', true) is null", "template1") == "f",
                    f"PostgreSQL {new.version()} does not know {name}, which a role or a database sets. Find it with \\drds in psql, and reset it.")


def trial_restore(old, new):
    """Restores the schema as pg_upgrade will, which its --check does not try. The new server is of no use afterwards.

    Returns the seconds for each database.
    """
    content = ["--no-data", "--sequence-data", "--statistics"] if new.version() >= FIRST_THAT_KEEPS_STATISTICS else ["--schema-only"]
    batches = [f"--transaction-size={max(10, 1000 // os.cpu_count())}"] * (new.version() >= FIRST_THAT_RESTORES_IN_BATCHES)
    source = copy.copy(old)
    source.bin = new.bin
    # Through a file, so that pg_dump does not hold its locks during the restore.
    file = WORK / "trial.dump"

    def dump(subject, program, *options, database="template1"):
        try:
            source.client(program, "--binary-upgrade", "--quote-all-identifiers", "--no-sync", "--lock-wait-timeout=30000", "--file", file, *options,
                          database=database)
        except Problem as problem:
            raise Problem(f"{program} cannot read {subject}:\n{problem}\nAfter a timeout, wait until no session has an exclusive lock on a table.") from problem

    def restore(subject, *command):
        try:
            trial.client(*command, file, database="template1", options=WITHOUT_LOGGING)
        except Problem as problem:
            raise Problem(f"pg_upgrade would fail, because PostgreSQL {version} refuses {subject} "
                          f"from {old.ask('show server_version')}:\n{problem}\n"
                          f"Install the newest minor release of PostgreSQL {new.version()}: it must not be older than that of {old.version()}. "
                          "If it refuses too, adapt that object to the new version.") from problem
        finally:
            file.unlink()

    def copy_schema(database):
        subject = f"the schema of the database {database}"
        dump(subject, "pg_dump", *content, "--format=custom", database=database)
        restore(subject, "pg_restore", "--create", *["--clean"] * (database in ("template1", "postgres")), "--exit-on-error", *batches,
                "--dbname", "postgres" if database == "template1" else "template1")

    with _start_trial(new, fsync="off", full_page_writes="off") as trial:
        version = trial.ask("show server_version", "template1")
        dump("the roles and tablespaces", "pg_dumpall", "--globals-only")
        restore("the roles and tablespaces", "psql", "-Xq", "--set=ON_ERROR_STOP=1", "--output=/dev/null", "--file")
        return [measure(copy_schema, database) for database in sorted(old.databases(), key=lambda name: name != "template1")]
