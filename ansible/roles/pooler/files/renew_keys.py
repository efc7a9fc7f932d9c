"""Logs in to PgBouncer as each role whose SCRAM secret has changed, as a JSON request on standard input says.

PgBouncer logs in to PostgreSQL with a key from the role's last client login. Until a client has used the new
password, each new server connection fails. A failure here is no error, because `primacy check` reports what is left.
"""

import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

MAX_SESSIONS = 50
LOGIN_TIMEOUT_SECONDS = 20

request = json.load(sys.stdin)


def parse_secrets(auth_file: str) -> dict[str, str]:
    return {name.replace('""', '"'): secret for name, secret in re.findall(r'(?m)^"(.*)" "(.*)"$', auth_file)}


def run_psql(user: str, database: str, command: str, password: str = "") -> None:
    """psql reads the password from standard input if it has no terminal."""
    target = ["-h", request["socket"], "-p", str(request["port"]), "-U", user, "-d", database]
    with suppress(subprocess.TimeoutExpired):
        subprocess.run(["psql", "-X", "--password", *target, "-c", command], input=password + "\n", encoding="utf-8", capture_output=True,
                       start_new_session=True, timeout=int(request["seconds"]) + LOGIN_TIMEOUT_SECONDS, check=False)


def log_in(role: dict[str, Any]) -> None:
    run_psql(role["name"], request["database"], f"\\! sleep {int(request['seconds'])}", role["password"])


def main() -> None:
    before, after = parse_secrets(request["before"]), parse_secrets(request["after"])
    changed = {name for name, secret in after.items() if before.get(name, secret) != secret}
    if changed:
        run_psql("pgbouncer", "pgbouncer", "RELOAD")
    roles = [role for role in request["roles"] if role["name"] in changed and role.get("password") not in (None, after[role["name"]])]
    with ThreadPoolExecutor(MAX_SESSIONS) as sessions:
        list(sessions.map(log_in, roles))


main()
