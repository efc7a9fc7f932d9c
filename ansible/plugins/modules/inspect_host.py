#!/usr/bin/python
"""Tells the playbooks site and adopt what this host already has."""

import hashlib
import os
import re
import stat
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.programs import is_active, is_listened_on, is_started, run, run_as_postgres

DOCUMENTATION = """
module: inspect_host
short_description: Finds the programs, files and servers that a host already has
description: It changes nothing. It answers many questions at once, because each task on a host takes about a second.
author: Primacy
options:
  address:
    description: The name or address under which the other hosts reach this one.
    type: str
    required: true
  bin_dir:
    description: The directory that should have PostgreSQL's programs.
    type: str
    required: true
  node:
    description: What the inventory says about the PostgreSQL server. Leave it out if the host is not a node.
    type: dict
    suboptions:
      version:
        description: The major version.
        type: str
        required: true
      data_dir:
        description: The data directory.
        type: str
        required: true
      port:
        description: The port.
        type: int
        required: true
  units:
    description: The systemd units to look at.
    type: list
    elements: str
    default: []
  poolers:
    description: The poolers that the host should run, C(pgbouncer) or C(haproxy).
    type: list
    elements: str
    default: []
  verify_command:
    description: The command that lists the changed files of a package.
    type: str
    required: true
"""

RETURN = """
programs:
  description: The installed ones of apt, dnf, primacy, postgres, psql, pg_lsclusters, pgbouncer, haproxy, pgbackrest and arping.
  type: list
started_units:
  description: Those of I(units) that run and are enabled.
  type: list
certificates:
  description: The owner, the octal mode and the SHA-256 checksum of each certificate, by its path.
  type: dict
edited_pooler_files:
  description: The configuration files of I(poolers) that somebody else has changed.
  type: list
own_pgbackrest_files:
  description: The configuration files of pgBackRest that somebody else has written.
  type: list
has_loopback_address:
  description: Whether I(address) leads to a loopback address on this host.
  type: bool
has_roots:
  description: Whether the host has the trusted authorities of an earlier installation.
  type: bool
has_operator_directory:
  description: Whether root has its directory for an operator's certificate.
  type: bool
has_backup_timers:
  description: Whether an earlier run has set up the backups.
  type: bool
has_kernel_limit:
  description: Whether an earlier run has limited the kernel's retransmissions. The outdated limit of earlier versions does not count.
  type: bool
has_createcluster_setting:
  description: Whether an earlier run has kept Debian from creating a database cluster.
  type: bool
has_firewalld:
  description: Whether firewalld runs.
  type: bool
selinux_blocks_haproxy:
  description: Whether the SELinux boolean haproxy_connect_any is off.
  type: bool
node:
  description: What concerns the PostgreSQL server. On a host that is not a node, each value is empty or false.
  type: dict
  contains:
    binaries_version:
      description: The major version of the programs in I(bin_dir), or 0.
      type: int
    has_data:
      description: Whether the data directory has a database.
      type: bool
    has_host_file:
      description: Whether /etc/primacy/primacy.yaml exists.
      type: bool
    has_unfinished_upgrade:
      description: Whether a major upgrade has begun, and has not ended.
      type: bool
    data_of_other_version:
      description: The C(data_dir) and the C(version) of data that do not have the inventory's version.
      type: dict
    other_data_dir:
      description: The directory in which the agent's server runs, if that is not the inventory's.
      type: str
    debian_cluster:
      description: The C(version) and the C(name) of another cluster of Debian that holds the port, or takes it at the next boot.
      type: dict
    enabled_unit:
      description: The unit of PostgreSQL's RPM that takes the port at the next boot.
      type: str
    is_port_taken:
      description: Whether the port is in use, although no server runs in the data directory.
      type: bool
"""

HOST_FILE = Path("/etc/primacy/primacy.yaml")
KERNEL_LIMIT_FILE = "/etc/sysctl.d/50-primacy.conf"
# With this file of earlier versions, a short outage ends sessions whose clients then wait for hours.
OUTDATED_KERNEL_LIMIT = "net.ipv4.tcp_retries2 = 6\n"
SIGNATURE = "Written by Ansible for Primacy"
POOLER_FILES = dict(pgbouncer="/etc/pgbouncer/pgbouncer.ini", haproxy="/etc/haproxy/haproxy.cfg")
# A line of `dpkg --verify` or `rpm --verify` for a configuration file with another checksum.
EDITED_FILE = re.compile(r"(?m)^..5.* (/etc/.*(?:pgbouncer\.ini|userlist\.txt|haproxy\.cfg))$")
PACKAGED_PGBACKREST_LINE = re.compile(r"#.*|\[global\]|repo1-path=/var/lib/pgbackrest|")
NO_NODE = dict(binaries_version=0, has_data=False, has_host_file=False, has_unfinished_upgrade=False, data_of_other_version={}, other_data_dir="",
               debian_cluster={}, enabled_unit="", is_port_taken=False)


def read(path):
    """Only for files in root's directories."""
    return Path(path).read_text(errors="replace") if os.path.isfile(path) else ""


def read_as_postgres(path):
    return run_as_postgres("cat", "--", path).stdout


def list_programs(bin_dir):
    places = {name: [f"/usr/bin/{name}"] for name in ("apt", "dnf", "primacy", "pg_lsclusters", "pgbackrest", "arping")}
    places.update(postgres=[f"{bin_dir}/postgres"], psql=Path("/usr/lib/postgresql").glob("*/bin/psql"),
                  pgbouncer=["/usr/sbin/pgbouncer", "/usr/bin/pgbouncer"], haproxy=["/usr/sbin/haproxy"])
    return sorted(name for name, paths in places.items() if any(map(os.path.exists, paths)))


def describe_certificates():
    files = [*Path("/etc/primacy/tls").glob("*.pem"), *Path("/etc/primacy/operator").glob("operator-*.pem")]
    return {str(file): dict(owner=run("stat", "--format=%U", file).stdout.strip(), mode=f"{stat.S_IMODE(file.lstat().st_mode):o}",
                            checksum=hashlib.sha256(file.read_bytes()).hexdigest())
            for file in files if file.is_file()}


def list_edited_pooler_files(poolers, verify_command):
    return [file for pooler in poolers if SIGNATURE not in read(POOLER_FILES[pooler])
            for file in EDITED_FILE.findall(run(*verify_command.split(), pooler).stdout)]


def list_own_pgbackrest_files():
    files = [file for file in ["/etc/pgbackrest/pgbackrest.conf"] if os.path.exists(file)]
    text = read("/etc/pgbackrest.conf")
    if SIGNATURE not in text and not all(map(PACKAGED_PGBACKREST_LINE.fullmatch, text.splitlines())):
        files.append("/etc/pgbackrest.conf")
    return files


def find_data_of_other_version(directories, version):
    for data_dir in directories:
        found = read_as_postgres(f"{data_dir}/PG_VERSION").strip()
        if found and found != version:
            return dict(data_dir=data_dir, version=found)
    return {}


def find_debian_cluster(port, data_dir):
    for line in run_as_postgres("pg_lsclusters", "--no-header").stdout.splitlines():
        words = line.split()
        if len(words) < 6 or words[2] != str(port) or os.path.realpath(words[5]) == os.path.realpath(data_dir):
            continue
        version, name, _, state = words[:4]
        if state.split(",")[0] == "online" or re.search(r"(?m)^auto", read_as_postgres(f"/etc/postgresql/{version}/{name}/start.conf")):
            return dict(version=version, name=name)
    return {}


def find_enabled_unit(port):
    for link in sorted(Path("/etc/systemd/system/multi-user.target.wants").glob("postgresql-*.service")):
        if not re.fullmatch(r"postgresql-\d+\.service", link.name):
            continue
        data_dirs = re.findall(r"PGDATA=(\S*)", run("systemctl", "show", "--property=Environment", link.name).stdout)
        ports = re.findall(r"(?m)^ *port *= *(\d+)", read_as_postgres(f"{data_dirs[-1]}/postgresql.conf")) if data_dirs else []
        if int(ports[-1] if ports else 5432) == port:
            return link.name
    return ""


def inspect_node(bin_dir, version, data_dir, port):
    managed_dirs = re.findall(r"(?m)^    data_dir: (.*)$", read(HOST_FILE))
    running_elsewhere = [each for each in managed_dirs
                         if os.path.exists(f"{each}/postmaster.pid") and not (os.path.exists(data_dir) and os.path.samefile(each, data_dir))]
    binaries = re.match(r"postgres \(PostgreSQL\) (\d+)", run_as_postgres(f"{bin_dir}/postgres", "--version").stdout)
    return dict(
        binaries_version=int(binaries[1]) if binaries else 0,
        has_data=os.path.exists(f"{data_dir}/PG_VERSION"),
        has_host_file=HOST_FILE.exists(),
        has_unfinished_upgrade=os.path.exists("/var/lib/primacy/major-upgrade/progress.json"),
        data_of_other_version=find_data_of_other_version([*managed_dirs, data_dir], version),
        other_data_dir="".join(running_elsewhere[:1]),
        debian_cluster=find_debian_cluster(port, data_dir),
        enabled_unit=find_enabled_unit(port),
        is_port_taken=is_listened_on(port) and not os.path.exists(f"{data_dir}/postmaster.pid"),
    )


def inspect(address, bin_dir, node, units, poolers, verify_command):
    return dict(
        programs=list_programs(bin_dir),
        started_units=[unit for unit in units if is_started(unit)],
        certificates=describe_certificates(),
        edited_pooler_files=list_edited_pooler_files(poolers, verify_command),
        own_pgbackrest_files=list_own_pgbackrest_files(),
        has_loopback_address=run("getent", "ahosts", address).stdout.startswith("127."),
        has_roots=os.path.exists("/etc/primacy/tls/roots.pem"),
        has_operator_directory=os.path.lexists("/etc/primacy/operator/roots.pem"),
        has_backup_timers=os.path.exists("/etc/primacy/is_primary.py"),
        has_kernel_limit=os.path.exists(KERNEL_LIMIT_FILE) and read(KERNEL_LIMIT_FILE) != OUTDATED_KERNEL_LIMIT,
        has_createcluster_setting=os.path.exists("/etc/postgresql-common/createcluster.d/primacy.conf"),
        has_firewalld=is_active("firewalld"),
        selinux_blocks_haproxy=run("getsebool", "haproxy_connect_any").stdout.strip().endswith("--> off"),
        node=inspect_node(bin_dir, **node) if node else NO_NODE,
    )


def main():
    node = dict(version=dict(required=True), data_dir=dict(required=True), port=dict(type="int", required=True))
    names = dict(type="list", elements="str", default=[])
    module = AnsibleModule(dict(address=dict(required=True), bin_dir=dict(required=True), node=dict(type="dict", options=node), units=names, poolers=names,
                                verify_command=dict(required=True)), supports_check_mode=True)
    module.exit_json(**inspect(**module.params))


if __name__ == "__main__":
    main()
