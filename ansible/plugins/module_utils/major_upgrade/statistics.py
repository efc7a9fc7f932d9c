"""Makes the planner's statistics. Clients wait only for those that pg_upgrade loses, because plans without them can overload the server."""

import os

from .server import FIRST_THAT_KEEPS_STATISTICS

ANALYZE_ALL = ("vacuumdb", "--all", "--quiet", "--analyze-only", "--jobs", min(4, os.cpu_count()))
# Rough statistics read a tenth of the usual rows. ANALYZE reads up to 300 pages of a table for each unit of this target.
ROUGH_TARGET = 10
FIRST_THAT_KEEPS_EXTENDED_STATISTICS = 19


def select_lost(new):
    """Returns the FROM clause for the tables that lose statistics. The pg_upgrade of version 18 loses only the extended ones."""
    if new.version() >= FIRST_THAT_KEEPS_EXTENDED_STATISTICS:
        return "from pg_class where false"
    extended = " and oid in (select stxrelid from pg_statistic_ext)" * (new.version() >= FIRST_THAT_KEEPS_STATISTICS)
    return f"from pg_class where relkind in ('r', 'm', 'p') and relpersistence <> 't'{extended}"


def list_databases_with_losses(old, new):
    return [database for database in old.databases() if old.ask(f"select exists (select {select_lost(new)})", database) == "t"]


def replace_lost(new, databases):
    # Direct clients are back already, and may hold a lock for long.
    options = f"-c default_statistics_target={ROUGH_TARGET} -c lock_timeout=10s"
    if new.version() < FIRST_THAT_KEEPS_STATISTICS:
        new.client(*ANALYZE_ALL, "--skip-locked", options=options)
        return
    for database in set(databases).intersection(new.databases()):
        # With ONLY, partitions keep their full statistics. The names, which an owner chooses, never leave psql.
        commands = f"select 'analyze (skip_locked) only ' || oid::regclass {select_lost(new)} \\gexec"
        new.client("psql", "-Xq", "--set=ON_ERROR_STOP=1", text=commands, database=database, options=options)


def make_full(new):
    new.client(*ANALYZE_ALL)
