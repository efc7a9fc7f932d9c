"""The steps of a major upgrade on one host. Each one records what it begins, so that the next run can go on, or go back."""

import json
import os
import secrets
import shlex
import shutil
import time
from pathlib import Path

from . import archive, checks, configuration, prediction, standbys, statistics
from .host import AS_POSTGRES, Problem, as_root, create_for_directory_owner, delete, last_lines, make_directory, measure, read, rename, require, run, write
from .server import AGENT_STATE, WITHOUT_LOGGING, WORK, Server

HOME = WORK.parent
PROGRESS = HOME / "progress.json"
HOST_FILE = Path("/etc/primacy/primacy.yaml")
GUIDE = "/usr/share/primacy/docs/guides/major-upgrade.md"
# The keys of agent.postgres that an upgrade may change.
PATHS = ("bin_dir", "data_dir", "wal_dir", "config_file", "hba_file")
FIRST_WITH_CHECKSUMS_BY_DEFAULT = 18
NEXT_TRANSACTION = "Latest checkpoint's NextXID"
# For a standby to catch up. By default, a query there can hold up the replay for 30 s.
SECONDS = 40

# For an upgrade that an older collection has begun.
PLAIN_PROCESS = {"variables": {}, "oom_score": 0}


class Steps:
    def __init__(self):
        with as_root():
            self.progress = json.loads(read(PROGRESS) or "{}")

    @property
    def old(self):
        return Server(self.progress["old"])

    @property
    def new(self):
        return Server(self.progress["new"])

    def look(self):
        return dict(begun=bool(self.progress), passed=self._has_passed(), is_primary=self.progress.get("is_primary", False), host_file=read(HOST_FILE))

    def check(self, old_file, new_file, new_text, is_primary, is_cloned, most_kept, accept, oldest_pgbackrest):
        """Leaves the primary with an empty new server, and a standby with the configuration that a clone would need."""
        sections = dict(old=dict(old_file["agent"]["postgres"]), new=dict(new_file["agent"]["postgres"]))
        for file in old_file, new_file:
            file["agent"]["postgres"].update(dict.fromkeys(PATHS))
        require(old_file == new_file, f"The inventory differs from {HOST_FILE} in more than the version and the directories. "
                                      "Run the playbook site with the old version and directories first.")
        old, new = Server(sections["old"]), Server(sections["new"])
        checks.programs(old, new)
        checks.places(old, new)
        if tool := archive.pgbackrest(archive.command(old)):
            archive.check_pgbackrest(tool, new.version(), oldest_pgbackrest)
        why_cloned = ("" if is_primary else "you have asked for that" if is_cloned
                      else "it is delayed" if old.ask("show recovery_min_apply_delay") != "0" else "")
        risks = dict(checks.risks(old, new, is_primary, not why_cloned))
        notes = list(risks.values())
        if is_primary and most_kept != "" and (lack := checks.missing_standbys(old.ask("show synchronous_standby_names"), int(most_kept))):
            risks["standbys"] = lack
        open_risks = [text for name, text in risks.items() if name not in accept]
        require(not open_risks, "\n".join([*open_risks, f"To go on in spite of that, add: -e accept={','.join(sorted({*accept, *risks}))}"]))

        delete(WORK)
        make_directory(WORK)
        # The agent recognizes its own WAL directories by this name.
        wal = new.wal_dir and f"{new.wal_dir}/primacy-wal-{secrets.token_hex(8)}"
        self._record(**sections, old_text=read(HOST_FILE), new_text=new_text, is_primary=is_primary, pgbackrest=tool, wal=wal, notes=notes,
                     why_cloned=why_cloned, accept=accept, may_keep_standbys=int(most_kept or 0) > 0, process=old.read_process())
        self._initdb()
        configuration.copy(old, new)
        checks.trial_start(old, new)
        check = measure(self._run_pg_upgrade, "--check", "--old-port", old.port, "--socketdir", old.socket, **checks.TRIAL)
        if is_primary:
            schemas = checks.trial_restore(old, new)
            self._delete_new_data()
            wait, pg_upgrade = prediction.predict(old, new, measure(self._initdb), check, schemas)
            configuration.copy(old, new)
        else:
            self._delete_new_data()
            configuration.copy(old, new, data=WORK / "host-files")
        write(WORK / "primacy.yaml", new_text)
        run("primacy", "check-config", "--config", WORK / "primacy.yaml", PRIMACY_CACHE="off")
        if is_primary:
            return dict(wait=wait, report=[(f"Clients will wait about {wait:.0f} s, of which pg_upgrade takes {pg_upgrade:.0f}. "
                                            "Under heavy writes, the shutdown of the old server adds to that.")])
        if not why_cloned:
            return {}
        megabytes = int(old.ask("select sum(pg_tablespace_size(oid)) from pg_tablespace")) >> 20
        return dict(report=[f"This standby will be cloned, because {why_cloned}: {megabytes} MB, about {megabytes // 6000 + 1} min at 100 MB/s."])

    def flush(self):
        """Writes the changed pages, so that the shutdown is short."""
        self.old.ask("checkpoint")

    def prepare(self, direct_standbys, catalogs):
        """Does all that clients need not wait for. The configuration is copied again, because the release has changed it."""
        old, new = self.old, self.new
        require((old.ask("select pg_is_in_recovery()") == "f") == self.progress["is_primary"], "This node has changed its role.")
        checks.room_for_catalogs(old, Path(catalogs))
        if self.progress["is_primary"]:
            configuration.copy(old, new)
            require(self._await(old, f"(select count(*) from pg_stat_replication where state = 'streaming') >= {int(direct_standbys)}"),
                    "Not all standbys stream.")
            self._record(rule=old.ask("show synchronous_standby_names"), lose_statistics=statistics.list_databases_with_losses(old, new))
            old.ask("checkpoint")  # only what has changed since the flush
        elif not self.progress["why_cloned"]:
            configuration.copy(old, new, data=WORK / "standby-files")
            # The history files of the old version would lead it away from timeline 1.
            configuration.override(WORK / "standby-files", "restore_command", "")

    def stop(self):
        """Stops the writes. The primary sends all its WAL to the standbys before it ends."""
        old = self.old
        self._record(stopped=time.time())
        try:
            old.stop()
        except Problem as problem:
            raise Problem(f"{problem}\nA consumer of a slot or the archiver may hold up the shutdown. See the server's log.") from problem
        require(old.control("Database cluster state") == "shut down", "The primary has not stopped cleanly.")
        return dict(end=standbys.last_checkpoint(old))

    def convert(self, end, catalogs):
        """Runs pg_upgrade on the primary, and packs what the standbys need into the file `catalogs`."""
        require(standbys.last_checkpoint(self.old) == end, "Somebody has started the primary since its stop, so the standbys may lack changes.")
        self._restart_agent(self.progress["new_text"])
        links = self._pg_upgrade("--jobs", os.cpu_count(), archive_mode="off", synchronous_standby_names="")
        if packs := self.progress["may_keep_standbys"] and not self.progress["changed"]:
            self._record(catalogs=catalogs)
            with create_for_directory_owner(Path(catalogs)) as output:
                standbys.pack(self.new, links, output)
        self._await_agent()
        return dict(has_packed=packs)

    def stop_standby(self, end):
        old, why_cloned = self.old, self.progress["why_cloned"]
        has_all_wal = f"greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) > '{end['location']}'"
        if why_cloned:  # its old data are to be a way back
            require(self._await(old, has_all_wal), "This standby lacks the primary's last WAL.")
        else:
            self._await(old, f"pg_last_wal_replay_lsn() > '{end['location']}' or pg_is_wal_replay_paused()")
        name = old.ask("select substring(current_setting('primary_conninfo'), $$application_name='?([^' ]+)$$)")
        slot = old.ask("show primary_slot_name")
        self._record(stopped=time.time(), has_all_wal=old.ask(f"select {has_all_wal}") == "t")
        old.stop()
        # The new server never replays old WAL. A change that is missing now would be missing for ever, and nothing would notice.
        if not why_cloned and standbys.last_checkpoint(old) != end:
            why_cloned = ("it differs from the primary in its data checksums" if old.control("Data page checksum version") != end["checksums"]
                          else f"it has not stopped at the primary's shutdown checkpoint {end['location']}")
        old.disable()
        return dict(standby=dict(why_cloned=why_cloned, name=name, slot=slot))

    def choose(self, stopped):
        """Runs on the primary, while the standbys link. Decides whether enough of them are kept."""
        if changed := self.progress["changed"]:
            stopped = {host: dict(standby, why_cloned=f"the primary's files have changed during pg_upgrade ({changed})") for host, standby in stopped.items()}
        kept, rule = standbys.choose(stopped), self.progress["rule"]
        clones = [f"{host} needs a clone, because {standby['why_cloned'] or 'its upstream does'}." for host, standby in stopped.items() if host not in kept]
        count = sum(not rule or f'"{standby["name"]}"' in rule for standby in kept.values())
        required = min(count, standbys.count_required(rule))
        if stopped and (lack := checks.missing_standbys(rule, count)):
            accept = self.progress["accept"]
            # A refusal would go back to the old data, so it needs them intact.
            require("standbys" in accept or self.progress["is_old_damaged"],
                    "\n".join([*clones, lack, f"To go on in spite of that, add: -e accept={','.join([*accept, 'standbys'])}"]))
            configuration.override(self.new.data, "synchronous_standby_names", f"ANY {required} {rule.split(None, 2)[2]}" if required else "")
        self._record(required=required, slots=[standby["slot"] for standby in kept.values() if standby["slot"]], clones=clones)
        return dict(kept=list(kept))

    def link(self, stopped, host, catalogs):
        """Converts this standby, if it is kept."""
        if host not in standbys.choose(stopped):
            return
        wal = self.progress["wal"]
        with as_root():
            source = open(catalogs, "rb")  # noqa: SIM115 - it is opened as root, and read as postgres
            os.unlink(catalogs)
        with source:
            standbys.unpack(self.old, self.new, source, wal and Path(wal), WORK / "standby-files")
        self._record(is_linked=True)

    def go_back(self):
        require(not self._has_passed(), "The new server has been started, so the old data of this node must not be used.")
        require(not self.progress.get("is_old_damaged"),
                f"Something has written to {self.old.data} after its server had ended, so it stays down, and nobody can write. "
                f"Go back with a standby's data, as after step 4 in {GUIDE}")
        # An upgrade by hand may have followed an interrupted check.
        require(not self.new.was_last_started_for_clients(),
                f"{self.new.data} has been in use since an earlier run, so it stays. If you have upgraded by hand, delete {PROGRESS} on each node.")
        old = self.old
        self.new.stop("immediate")
        if self.progress.get("stopped"):
            if not old.was_last_started_for_clients() or "stopping" in read(old.data / "postmaster.pid").split():
                old.stop("immediate")
            # From now on, the new server would damage the files that it shares with the old one.
            self.new.disable()
            old.enable()
            # With the token, the data are managed again, and only the agent knows their role.
            if not old.runs() and not (old.data / "primacy.token").exists():
                old.start(self.progress.get("process", PLAIN_PROCESS))
            self._record(stopped=None, gap=time.time() - self.progress["stopped"])
        elif old.control_file.exists() and (old.data / "standby.signal").exists() and not old.runs() and self._is_observed(old):
            old.start(self.progress.get("process", PLAIN_PROCESS))  # it has crashed since the release, and would block the adoption
        if self.progress.get("has_restarted_agent"):
            self._restart_agent(self.progress["old_text"])
            self._await_agent()
        self._delete_new_data()
        delete(self.new.config_file.parent)
        gap = self.progress["is_primary"] and self.progress.get("gap")
        return dict(report=[f"Writes stopped for {gap:.1f} s."] if gap else [])

    def open(self):
        """Passes the point of no return."""
        old, new = self.old, self.new
        require(not old.control_file.exists(), f"Somebody has brought {old.data} back. If you have gone back by hand, delete {PROGRESS} on each node.")
        self._record(passed=True)
        if self.progress["pgbackrest"]:
            archive.point_pgbackrest_to(self.progress["pgbackrest"], old, new)
        if (self.progress["is_primary"] or self.progress.get("is_linked")) and self._is_observed(new):
            if not new.runs():
                new.start(self.progress.get("process", PLAIN_PROCESS))
            for slot in self.progress.get("slots", []):
                new.ask(f"select pg_create_physical_replication_slot('{slot}', true) where '{slot}' not in (select slot_name from pg_replication_slots)")
        if "opened" in self.progress:
            return
        # Debian's tools then forget the old cluster. A purge of its package would delete its directory, with any new data below it.
        if old.config_file.with_name("start.conf").exists() and old.config_file.exists():
            rename(old.config_file, old.config_file.with_suffix(".conf.old"))
        self._write_delete_script()
        self._record(opened=True)

    def await_commits(self):
        """Runs on the primary, while PgBouncer still holds its clients, and the standbys start."""
        new, required = self.new, self.progress.get("required", 0)
        if "ready" in self.progress or not self._is_primary_now():
            return {}
        statistics.replace_lost(new, self.progress["lose_statistics"])
        require(self._await(new, f"(select count(*) from pg_stat_replication where state = 'streaming' and sync_priority > 0) >= {required}"),
                f"Commits wait, because too few standbys stream. See {AGENT_STATE}/postgresql.log on their hosts.")
        self._record(ready=time.time())
        has_plain_archive = "PG_VERSION" in archive.command(new)
        return dict(report=self._summary() + (["Now point backup.restore_command to the archive of the new version."] if has_plain_archive else []))

    def switch_agent(self):
        """Gives a standby's agent the new directories. Writes do not need that."""
        if not self.progress.get("passed") or self.progress.get("has_switched_agent") or not self._is_observed(self.new):
            return
        if self._keeps_way_back():
            self._delete_new_data()
            # The agent puts these files into the clone, as after any replacement of its data.
            delete(AGENT_STATE / "host-files")
            shutil.copytree(WORK / "host-files", AGENT_STATE / "host-files", symlinks=True)
        self._restart_agent(self.progress["new_text"])
        self._record(has_switched_agent=True)

    def upgrade_stanza(self):
        if self.progress["pgbackrest"] and self._is_primary_now():
            run(*self.progress["pgbackrest"], "stanza-upgrade")
            self.new.ask("select pg_reload_conf()")  # wakes the archiver

    def analyze(self):
        if self._is_primary_now():
            statistics.make_full(self.new)

    def start_backup(self):
        """Waits neither for clones nor for a healthy cluster, because no backup protects the new commits yet."""
        if not self._is_primary_now():
            return {}
        if not Path("/etc/systemd/system/primacy-backup-full.service").exists():
            return dict(report=["Take a full backup now. The old ones restore nothing that was written after the upgrade."])
        has_failed = run("systemctl", "show", "--property=Result", "--value", "primacy-backup-full", root=True) != "success"
        if has_failed or not self.progress.get("has_begun_backup"):
            # The unit does nothing until the agent, which has just adopted the server, calls it the primary.
            run("timeout", SECONDS, "sh", "-c", "until python3 -I /etc/primacy/is_primary.py; do sleep 1; done")
            run("systemctl", "start", "--no-block", "primacy-backup-full", root=True)
            self._record(has_begun_backup=True)
        return dict(report=["A full backup has begun. See: journalctl -u primacy-backup-full"])

    def finish(self, backup_report):
        report = self._summary() + backup_report
        if (WORK / "update_extensions.sql").exists():
            report.append(f"Some extensions have newer versions. To take them, run as postgres: psql -f {WORK}/update_extensions.sql")
        if self.progress.get("is_linked"):
            report.append("This standby was converted without a clone.")
        report += [*self.progress["notes"], self._describe_old_data()]
        self.forget()
        return dict(report=report)

    def forget(self):
        with as_root():
            if "catalogs" in self.progress:  # an interrupted Ansible leaves them behind
                Path(self.progress["catalogs"]).unlink(missing_ok=True)
            PROGRESS.unlink()

    def _record(self, **changes):
        self.progress.update(changes)
        with as_root():
            write(PROGRESS, json.dumps(self.progress))

    def _has_passed(self):
        # Somebody may have started the new server by hand, after an interrupted run.
        return bool(self.progress.get("passed") or self.progress.get("stopped") and self.new.was_last_started_for_clients())

    @staticmethod
    def _is_observed(server):
        """From the adoption on, only the agent starts the server."""
        return (AGENT_STATE / "observed").exists() and not (server.data / "primacy.token").exists()

    def _is_primary_now(self):
        # A new clone has the primary's control file until its recovery has removed the label.
        has_own_state = self.new.runs() and not (self.new.data / "backup_label").exists()
        return has_own_state and self.new.control("Database cluster state") == "in production"

    def _summary(self):
        if "ready" not in self.progress:
            return []
        return [f"Writes stopped for about {self.progress['ready'] - self.progress['stopped']:.0f} s, of which pg_upgrade took {self.progress['seconds']:.1f}.",
                "Commits wait for a standby, from the first one on." if self.progress.get("required") else "The first commits wait for no standby.",
                *self.progress.get("clones", [])]

    def _keeps_way_back(self):
        """The old data of a cloned standby share no file with the new version."""
        return not self.progress["is_primary"] and not self.progress.get("is_linked")

    def _describe_old_data(self):
        if not self._keeps_way_back():
            return f"The old data in {self.old.data} are no way back, and must never start. To delete them: {HOME}/delete-old-version"
        lack = "" if self.progress["has_all_wal"] else ", but may lack the last commits before the upgrade"
        return f"This standby keeps your way back in {self.old.data}{lack}. Keep these data until you trust the new version. See: {GUIDE}"

    def _initdb(self):
        old, new = self.old, self.new
        template = json.loads(old.ask("select to_json(d) from pg_database d where datname = 'template0'"))
        options = ["--username", old.user, "--encoding", old.ask(f"select pg_encoding_to_char({template['encoding']})"),
                   "--lc-collate", template["datcollate"], "--lc-ctype", template["datctype"],
                   "--wal-segsize", int(old.control("Bytes per WAL segment")) >> 20]
        if provider := {"i": "icu", "b": "builtin"}.get(template.get("datlocprovider")):
            options += ["--locale-provider", provider, f"--{provider}-locale", template.get("datlocale") or template["daticulocale"]]
        if old.control("Data page checksum version") != "0":
            options.append("--data-checksums")
        elif new.version() >= FIRST_WITH_CHECKSUMS_BY_DEFAULT:
            options.append("--no-data-checksums")
        if old.data.stat().st_mode & 0o040:
            options.append("--allow-group-access")
        if self.progress["wal"]:
            make_directory(Path(new.wal_dir))
            options += ["--waldir", self.progress["wal"]]
        make_directory(new.data)
        run(new.bin / "initdb", "--no-sync", "--auth=reject", *options, new.data)  # pg_upgrade syncs it
        for name in "postgresql.conf", "pg_hba.conf", "pg_ident.conf":
            (new.data / name).unlink()

    def _pg_upgrade(self, *options, **settings):
        """Converts the primary, and returns the linked relations. pg_upgrade starts both servers, and no standby gets what they write."""
        snapshot, next_transaction = standbys.Snapshot(self.old), self.old.control(NEXT_TRANSACTION)
        seconds = measure(self._run_pg_upgrade, *options, **settings)
        links, changed, is_old_damaged = snapshot.compare(self.new)
        self._record(changed=", ".join(changed[:3]), is_old_damaged=is_old_damaged, seconds=seconds)
        # pg_upgrade has read this counter before it started the old server, so the new one uses the same transaction IDs again.
        require(not changed or self.old.read_disabled_control(NEXT_TRANSACTION) == next_transaction,
                f"The old server has written to tables while pg_upgrade ran ({self.progress['changed']}), so the new data cannot be trusted. "
                f"Stop whatever has connected to its socket in {WORK}.")
        return links

    def _run_pg_upgrade(self, *options, **settings):
        old, new = self.old, self.new
        try:
            # The lock lets the next step wait for a pg_upgrade whose step was killed.
            run("flock", "--close", WORK, new.bin / "pg_upgrade", "--link", "--username", old.user, *options,
                "-b", old.bin, "-d", old.data, "-o", old.options_without_writers(),
                "-B", new.bin, "-D", new.data, "-O", new.options_without_writers(**settings), cwd=WORK, **old.build_session(WITHOUT_LOGGING))
        except Problem as problem:
            logs = new.data / "pg_upgrade_output.d"
            details = [last_lines(read(file)) for file in logs.rglob("*.txt")]
            details += [line for file in logs.rglob("pg_upgrade_*.log") for line in read(file).splitlines() if "pg_restore: error" in line]
            if logs.exists():
                shutil.copytree(logs, WORK / logs.name, dirs_exist_ok=True)
            raise Problem("\n".join(["pg_upgrade has failed:", str(problem).replace(str(logs), str(WORK / logs.name)), *details])) from problem

    def _delete_new_data(self):
        """The checks have found all these places empty."""
        for tablespace in self.old.tablespaces():
            for directory in tablespace.glob(f"PG_{self.new.version()}_*"):
                delete(directory)
        if self.progress["wal"]:
            delete(Path(self.progress["wal"]))
        delete(self.new.data)

    def _write_delete_script(self):
        """Names only PostgreSQL's own files, because the new data may be below the old directories."""
        old, new = self.old, self.new
        kept = [new.data.resolve(), *old.tablespaces(), *([Path(new.wal_dir).resolve()] if new.wal_dir else [])]
        paths = [entry for entry in old.data.resolve().iterdir() if configuration.is_data(entry) and not any(path.is_relative_to(entry) for path in kept)]
        paths += [directory for tablespace in old.tablespaces() for directory in tablespace.glob(f"PG_{old.version()}_*")]
        script = HOME / "delete-old-version"
        lines = [f"if [ -e {shlex.quote(str(old.control_file))} ]; then echo 'These data are in use again.'; exit 1; fi",
                 f"rm -f {shlex.quote(str((old.data / 'pg_wal').resolve()))}/0*", *(f"rm -rf {shlex.quote(str(path))}" for path in sorted(paths))]
        if self._keeps_way_back():
            lines.insert(1, '[ "$1" = --discard-rollback-data ] || '
                            '{ echo "These data are your way back to the old version. To delete them: $0 --discard-rollback-data"; exit 1; }')
        # postgres can make any of these paths lead to files of root.
        head = ["#!/bin/sh -e", "cd /", f'[ "$(id -u)" != 0 ] || exec setsid --wait {shlex.join(AS_POSTGRES)} {script} "$@" </dev/null']
        with as_root():
            write(script, "\n".join(head + lines) + "\n", 0o755)

    def _restart_agent(self, host_file):
        self._record(has_restarted_agent=True)
        with as_root():
            before = HOST_FILE.stat()
            write(HOST_FILE, host_file, 0o644)
            # For a newer file, the playbook site would also restart the manager, whose part has not changed.
            os.utime(HOST_FILE, ns=(before.st_atime_ns, before.st_mtime_ns))
        run("systemctl", "restart", "--no-block", "primacy-agent", root=True)

    @staticmethod
    def _await_agent():
        run("systemctl", "start", "primacy-agent", root=True)

    @staticmethod
    def _await(server, condition):
        """Returns whether the condition has come true in time."""
        deadline = time.monotonic() + SECONDS
        while server.ask(f"select {condition}") != "t":
            if time.monotonic() > deadline:
                return False
            time.sleep(0.1)
        return True
