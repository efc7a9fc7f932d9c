"""Predicts how long clients wait, from the check's own times on the primary and the size of the schema."""

import os

from . import checks, statistics

# What the check cannot try, rounded from the measurement in docs/guides/major-upgrade.md.
SECONDS_FOR_TASKS = 3.5
SECONDS_TO_LINK_A_RELATION = 0.0003  # with the sync at the end of pg_upgrade
SECONDS_TO_COMPARE_A_RELATION = 0.0001
CATALOG_BYTES_PER_SECOND = 40 << 20
# These are estimates, because that upgrade kept its statistics.
SECONDS_TO_ANALYZE_A_TABLE = 0.002
SAMPLED_PAGES_PER_SECOND = 10_000


def predict(old, new, initdb, check, schemas):
    """Takes the seconds of initdb, of pg_upgrade --check, and of each database's trial. Returns those of the whole wait, and of pg_upgrade."""
    relations = old.sum_over_databases("select count(*) from pg_class where relfilenode <> 0")
    # pg_upgrade gives each database one core. It also analyzes and freezes the new catalogs, as initdb does, and restarts the servers.
    pg_upgrade = check + 2 * initdb + max(*schemas, sum(schemas) / os.cpu_count()) + relations * SECONDS_TO_LINK_A_RELATION
    standbys = relations * SECONDS_TO_COMPARE_A_RELATION + checks.count_catalog_bytes(old) / CATALOG_BYTES_PER_SECOND
    tables = old.sum_over_databases(f"select count(*) {statistics.select_lost(new)}")
    # A partitioned table has -1 pages, and counts as a full sample.
    pages = old.sum_over_databases(f"select sum(least(nullif(relpages, -1), {300 * statistics.ROUGH_TARGET})) {statistics.select_lost(new)}")
    analysis = tables * SECONDS_TO_ANALYZE_A_TABLE + pages / SAMPLED_PAGES_PER_SECOND
    return SECONDS_FOR_TASKS + pg_upgrade + standbys + analysis, pg_upgrade
