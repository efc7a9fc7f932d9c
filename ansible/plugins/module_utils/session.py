"""The settings of each session that the playbooks open as a superuser.

They are sent with the login, and so win over those that the owner of a database has set for it.
They are the agent's: SessionOptions.java gives the reasons, and its test compares the two lists.
"""

# By the first major version that knows them. A server refuses a login with an unknown setting.
SETTINGS = {
    0: ["role=none", "search_path=pg_catalog,pg_temp", "row_security=off", "local_preload_libraries=",
        "synchronous_commit=local", "client_min_messages=warning",
        r"default_transaction_isolation=read\ committed", "default_transaction_read_only=off", "default_transaction_deferrable=off",
        "statement_timeout=0", "lock_timeout=0", "idle_in_transaction_session_timeout=0", "exit_on_error=off",
        "standard_conforming_strings=on", "quote_all_identifiers=off", "bytea_output=hex", "IntervalStyle=postgres", "extra_float_digits=3",
        "default_tablespace=", "max_parallel_workers_per_gather=0", "lc_messages=C", "temp_file_limit=-1"],
    12: ["default_table_access_method=heap", "jit=off"],
    14: ["idle_session_timeout=0"],
    17: ["transaction_timeout=0", "event_triggers=off"],
}


def build_environment(version, options="", encoding="UTF8"):
    """Returns libpq's variables for a server of this major version. `options` win over the settings above."""
    settings = [f"-c {setting}" for first, known in SETTINGS.items() if int(version) >= first for setting in known]
    return dict(PGOPTIONS=" ".join([*settings, options]).strip(), PGCLIENTENCODING=encoding, PGDATESTYLE="ISO")
