"""Creates roles and databases on the local primary, as a JSON request on standard input says.

Standard error gets each change and mistake, but no password. Standard output gets the roles' SCRAM
secrets, as lines of PgBouncer's auth_file. PostgreSQL itself never sees a password.
"""

import base64
import csv
import hashlib
import hmac
import json
import os
import re
import stringprep
import subprocess
import sys
import unicodedata

ATTRIBUTES = {
    "login": "rolcanlogin",
    "createdb": "rolcreatedb",
    "createrole": "rolcreaterole",
    "replication": "rolreplication",
    "superuser": "rolsuper",
}
ROLE_KEYS = {"name": str, "password": str, "member_of": list, "settings": dict, **dict.fromkeys(ATTRIBUTES, bool)}
DATABASE_KEYS = {"name": str, "owner": str, "extensions": list}
TYPES = {str: "a text in quotes, and not empty", list: "a list", bool: "true or false", dict: "a map, such as {work_mem: 64MB}"}
# PostgreSQL takes one literal for each item of these. It would read 'a, b' as a single name.
LIST_SETTINGS = {"search_path", "temp_tablespaces", "session_preload_libraries", "local_preload_libraries"}
SECRET = re.compile(r"SCRAM-SHA-256[$](\d+):([\w+/=]+)[$][\w+/=]+:[\w+/=]+")
# Keeps the session's further statements out of the server's log and statistics, whichever setting or extension asks for them.
HIDE = "set log_min_messages = panic; set log_min_error_statement = panic; set track_activities = off; set pg_stat_statements.track = 'none'"
# The functions and operators of ordinary roles, in each schema that the script of an extension may search.
PLANTED = """select o.name from (select oid::regprocedure::text as name, proowner as owner, pronamespace as schema from pg_proc
    union all select oid::regoperator::text, oprowner, oprnamespace from pg_operator) o
  join pg_roles r on r.oid = o.owner and not r.rolsuper join pg_namespace n on n.oid = o.schema
  where n.nspname = 'public' or n.oid in (select extnamespace from pg_extension) or n.nspname in (select schema from pg_available_extension_versions)
  order by 1 limit 3"""
# The owner of a database may create these itself, so it gains nothing if a superuser does.
TRUSTED = """select name from pg_available_extensions e join pg_available_extension_versions v using (name)
  where v.version = e.default_version and trusted and requires is null"""

request = json.load(sys.stdin)


def run(statement, database="postgres"):
    environment = {
        **request["session"],
        "PGHOST": request["socket"],
        "PGPORT": str(request["port"]),
        "PGDATABASE": database,
        "PGTARGETSESSIONATTRS": "primary",
        "PGOPTIONS": request["session"]["PGOPTIONS"] + " -c synchronous_commit=on",  # a failover must not undo a change
    }
    command = [request["psql"], "-XAtq", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse"]
    try:
        answer = subprocess.run(
            command, input=statement, env=environment, capture_output=True, encoding="utf-8", timeout=int(request["seconds"]), check=False
        )
    except subprocess.TimeoutExpired:
        sys.exit("PostgreSQL did not answer in time. See `primacy status`, and run the playbook again.")
    if answer.returncode:
        sys.exit(answer.stderr + "Correct the inventory, unless the primary has just changed, and run the playbook again.")
    return answer.stdout


def rows(query, database="postgres"):
    return json.loads(run(f"select coalesce(json_agg(r), '[]') from ({query}) r", database))


def change(statement, database="postgres", shown=None):
    print((shown or statement) + ("" if database == "postgres" else f" (in {database})"), file=sys.stderr)
    if not request["dry_run"]:
        run("set search_path = public; " + statement, database)  # where extensions go


def change_with_secret(statement, name, secret):
    """An audit log gets the statement without the secret. psql sends each part on its own."""
    print(statement + " password '...'", file=sys.stderr)
    if not request["dry_run"]:
        run(f"begin; {statement} /* next, Primacy sets its password */; {HIDE}; alter role {quoted(name)} password '{secret}'; commit")


def quoted(name):
    return '"' + str(name).replace('"', '""') + '"'


def prepared(password):
    """Applies SASLprep (RFC 4013). As in PostgreSQL, a password that breaks its rules stays as it is."""
    mapped = "".join(" " if stringprep.in_table_c12(c) else "" if stringprep.in_table_b1(c) else c for c in password)
    tables = [getattr(stringprep, "in_table_" + name) for name in "a1 c21_c22 c3 c4 c5 c6 c7 c8 c9".split()]
    if not mapped or any(prohibits(c) for prohibits in tables for c in mapped):
        return password
    right_to_left = [stringprep.in_table_d1(c) for c in mapped]
    if any(right_to_left) and (any(map(stringprep.in_table_d2, mapped)) or not (right_to_left[0] and right_to_left[-1])):
        return password
    return unicodedata.normalize("NFKC", mapped)


def scram(password, iterations, salt):
    salted = hashlib.pbkdf2_hmac("sha256", prepared(password).encode(), salt, iterations)
    stored_key = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    parts = [base64.b64encode(part).decode() for part in (salt, stored_key, hmac.digest(salted, b"Server Key", "sha256"))]
    return "SCRAM-SHA-256${:d}:{}${}:{}".format(iterations, *parts)


def secret_for(password, current):
    if SECRET.fullmatch(password):
        return password
    parts = SECRET.fullmatch(current or "")
    if parts and scram(password, int(parts[1]), base64.b64decode(parts[2])) == current:
        return current
    return scram(password, 4096, os.urandom(16))


def refuse(mistake):
    sys.exit(mistake + ". No role or database was changed.")


def check_entries(kind, keys, reserved):
    names = set()
    for number, entry in enumerate(request[kind], 1):
        where = f"Entry {number} of primacy_{kind}"
        if not isinstance(entry, dict) or "name" not in entry:
            refuse(f"{where} needs the key `name`")
        for key, value in entry.items():
            if key not in keys:
                # A typing error can make a password part of the key.
                refuse(f"{where} has an unknown key. The keys are " + ", ".join(keys))
            if not isinstance(value, keys[key]) or value == "":
                refuse(f"{where}: `{key}` must be {TYPES[keys[key]]}")
        if len(entry["name"].encode()) > 63 or entry["name"] in names:
            refuse(f"{where}: its name is used twice, or has more than 63 bytes")
        if entry["name"] in reserved or (entry["name"] == "postgres" and set(entry) - {"name", "password", "extensions"}):
            refuse(f"{where}: Primacy needs {entry['name']} as it is")
        names.add(entry["name"])


def check(existing_roles):
    check_entries("roles", ROLE_KEYS, [request["replication_role"]])
    check_entries("databases", DATABASE_KEYS, ["primacy"])
    known = [*existing_roles, *(role["name"] for role in request["roles"])]
    groups = [group for role in request["roles"] for group in role.get("member_of", [])]
    for name in groups + [database["owner"] for database in request["databases"] if "owner" in database]:
        if name not in known:
            refuse(f"There is no role {name}. Add it to primacy_roles")


def split_setting(name: str, value: object) -> list[str]:
    if isinstance(value, list):
        items = [str(item) for item in value] or [""]
        return items if name in LIST_SETTINGS else [", ".join(items)]
    text = ("on" if value else "off") if isinstance(value, bool) else str(value)
    return next(csv.reader([text], skipinitialspace=True)) if name in LIST_SETTINGS and text else [text]


def plan_settings(role: dict, current: dict) -> list[str]:
    """Returns the statements for the settings that differ. A session tries each value, so that a wrong one stops the run before any change."""
    stored = rows(f"select unnest(setconfig) as line from pg_db_role_setting where setdatabase = 0 and setrole = {current.get('oid', 'null')}")
    present = {name.lower(): value for name, _, value in (row["line"].partition("=") for row in stored)}
    clauses = []
    for key, value in role.get("settings", {}).items():
        name = key.lower()
        if isinstance(value, dict):
            refuse(f"The setting {key} of the role {role['name']} must be a value or a list")
        if value is None:
            clauses += [f"reset {quoted(name)}"] if name in present else []
        elif name not in present or split_setting(name, value) != split_setting(name, present[name]):
            clauses.append(f"set {quoted(name)} = " + ", ".join("'" + item.replace("'", "''") + "'" for item in split_setting(name, value)))
            if name != "role":  # this run may create that role
                run(clauses[-1])
    return [f"alter role {quoted(role['name'])} {clause}" for clause in clauses]


def create_role(role, current):
    wanted = role if current else {"login": True, **role}
    options = [
        key if wanted[key] else "no" + key for key, column in ATTRIBUTES.items() if key in wanted and wanted[key] != current.get(column)
    ]
    secret = secret_for(role["password"], current.get("rolpassword")) if "password" in role else current.get("rolpassword")
    statement = " ".join(["alter" if current else "create", "role", quoted(role["name"]), *options])
    if secret != current.get("rolpassword"):
        change_with_secret(statement, role["name"], secret)
    elif options:
        change(statement)
    return secret


def print_auth_file(secrets):
    """Leaves out each role that could take the server over: before PgBouncer 1.26.2, a client can act as another user."""
    privileged = rows(
        "select r.rolname from pg_roles r, pg_roles g where pg_has_role(r.oid, g.oid, 'member') and (g.rolsuper or g.rolreplication"
        " or g.rolcreaterole and current_setting('server_version_num')::int < 160000"  # it can grant itself one of the following
        " or g.rolname in ('pg_execute_server_program', 'pg_read_server_files', 'pg_write_server_files'))"
    )
    for name, secret in secrets.items():
        if secret and {"rolname": name} not in privileged:
            print(quoted(name), quoted(secret))


def grant_roles():
    granted = rows("select pg_get_userbyid(roleid) as role, pg_get_userbyid(member) as member from pg_auth_members")
    for role in request["roles"]:
        for group in role.get("member_of", []):
            if {"role": group, "member": role["name"]} not in granted:
                change(f"grant {quoted(group)} to {quoted(role['name'])}")


def check_schemas(extension, database):
    """The script of an extension runs as a superuser, and a careless one calls whichever function fits best."""
    if {"name": extension} not in rows(TRUSTED, database) and (planted := rows(PLANTED, database)):
        sys.exit(f"The extension {extension} was not created in {database}, because its script could run code of ordinary roles as a superuser, "
                 f"such as {', '.join(row['name'] for row in planted)}. Create it by hand in a schema of a superuser, and run the playbook again.")


def create_database(database, current_owner):
    name = database["name"]
    if not current_owner:
        change(f"create database {quoted(name)}")
    for extension in database.get("extensions", []):
        if current_owner:
            if {"extname": extension} in rows("select extname from pg_extension", name):
                continue
            check_schemas(extension, name)
        change(f"create extension if not exists {quoted(extension)} cascade", name)
    # Only now, so that the owner of a new database can put nothing into its schema public before the extensions.
    if "owner" in database and database["owner"] != (current_owner or "postgres"):
        change(f"alter database {quoted(name)} owner to {quoted(database['owner'])}")


def main():
    roles = {row["rolname"]: row for row in rows("select * from pg_authid")}
    check(roles)
    settings = [statement for role in request["roles"] if "settings" in role for statement in plan_settings(role, roles.get(role["name"], {}))]
    secrets = {role["name"]: create_role(role, roles.get(role["name"], {})) for role in request["roles"]}
    grant_roles()
    for statement in settings:
        change(statement, shown=statement.partition(" = ")[0])  # a value may be a secret
    print_auth_file(secrets)
    owners = {row["datname"]: row["owner"] for row in rows("select datname, pg_get_userbyid(datdba) as owner from pg_database")}
    for database in request["databases"]:
        create_database(database, owners.get(database["name"]))


main()
