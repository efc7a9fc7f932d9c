package dev.primacy.agent.adoption;

import dev.primacy.agent.replication.logical.LogicalSlotReader;
import dev.primacy.agent.server.settings.UnprotectedWriters;
import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/** Checks and prepares the settings that Primacy owns, and announces how they will change. */
record ReplicationSettings(ExistingServer server, ExistingSettings found, AdoptionPlan plan) {
  static final String CONSUMERS_WAIT = "synchronized_standby_slots";
  private static final String TRIGGER = "promote_trigger_file";
  private static final String TIMELINE = "recovery_target_timeline";
  private static final List<String> CHANGING =
      List.of(
          OwnedSettings.STANDBY_NAMES,
          OwnedSettings.PRIMARY_CONNINFO,
          OwnedSettings.PRIMARY_SLOT,
          CONSUMERS_WAIT);
  private static final String SENDERS =
      "select count(*) from pg_stat_replication where application_name <> 'primacy'";

  static boolean isRecoverySetting(String name) {
    return name.matches("recovery_target.*|primary_(conninfo|slot_name)|restore_command");
  }

  /** Returns the owned settings whose value is always the same. */
  private SortedMap<String, String> listFixedSettings() {
    SortedMap<String, String> all = OwnedSettings.buildDetachedSettings(server.config());
    all.keySet().removeAll(CHANGING);
    all.put(
        OwnedSettings.COMMIT,
        found.hasValue(OwnedSettings.COMMIT, "remote_apply") ? "remote_apply" : "on");
    if (!found.getValue(TRIGGER).isEmpty()) {
      all.put(TRIGGER, "");
    }
    if (server.isPrimary()) {
      all.keySet().removeIf(ReplicationSettings::isRecoverySetting);
    }
    return all;
  }

  /**
   * Returns the fixed settings that are harmless before the adoption. Writing them now shortens the
   * pause of writes.
   */
  SortedMap<String, String> listHarmlessSettings() {
    SortedMap<String, String> all = listFixedSettings();
    all.remove("restart_after_crash"); // no agent would start the server yet
    all.entrySet()
        .removeIf(s ->
            List.of(OwnedSettings.COMMIT, OwnedSettings.RESTORE_COMMAND).contains(s.getKey())
                && !found.hasValue(s.getKey(), s.getValue()));
    return all;
  }

  void addToPlan(LocalInstance instance) throws IOException, SQLException {
    checkCapacity();
    checkCommits();
    if (!server.isPrimary()) {
      checkStandby();
    }
    SortedMap<String, String> fixed = listFixedSettings();
    for (String name : found.commandLine.keySet()) {
      if (CHANGING.contains(name)
          || !found.hasValue(name, fixed.getOrDefault(name, found.getValue(name)))) {
        plan.addObstacle(
            name + " is on PostgreSQL's command line, where Primacy cannot change it",
            "move it into postgresql.conf, and start PostgreSQL again without that option");
      }
    }
    if (server.isStandbyLeader() && server.config().source().archive()) {
      fixed
          .keySet()
          .removeAll(List.of(OwnedSettings.RESTORE_COMMAND, "wal_retrieve_retry_interval"));
      plan.addLaterChange("read the archive with backup.restore_command");
    }
    fixed.forEach((name, value) -> {
      if (!found.hasValue(name, value) && found.needsRestart(name)) {
        plan.addChangeAfterRestart("change " + found.describeChange(name, value));
      } else if (!found.hasValue(name, value)) {
        plan.addLaterChange("change " + found.describeChange(name, value));
      }
    });
    if (server.isPrimary()) {
      forgetRecovery(instance);
    }
    plan.addChange(
        "keep Primacy's replication settings in postgresql.auto.conf",
        () -> {
          if (new SettingsWriter(instance).writeAndReload(listHarmlessSettings(), server.deadline())
              instanceof EffectOutcome.Failed failed) {
            throw new IOException(failed.reason());
          }
          if (!found.hasValue("fsync", "on")) {
            server.reload();
            instance.directory().sync(); // PostgreSQL never syncs what it wrote before
          }
        });
    announceReplication();
  }

  private void checkCapacity() throws SQLException {
    if (found.hasValue("wal_level", "minimal")) {
      plan.addObstacle(
          "wal_level is minimal, which allows no standby",
          "set wal_level = replica and max_wal_senders = 10, and restart PostgreSQL");
      return;
    }
    // A clone needs two more walsenders. So does a standby that connects again before its old
    // connection has ended.
    long needed = Math.max(Math.max(1, server.nodes().size() - 1), server.queryLong(SENDERS)) + 2;
    if (found.getInt("max_wal_senders") < needed) {
      plan.addObstacle(
          "max_wal_senders is %s, but standbys and a clone need %d"
              .formatted(found.getValue("max_wal_senders"), needed),
          "set it to %d, and restart PostgreSQL, the standbys first"
              .formatted(Math.max(10, needed + 3)));
    }
  }

  private void checkCommits() throws SQLException {
    if (server.isPrimary() && server.config().cluster().policy().synchronousStandbys() > 0) {
      UnprotectedWriters.find(server.session())
          .forEach(writer -> plan.addNote(Findings.describe(writer)));
    }
    boolean forAllRoles =
        server.queryBoolean(
            "exists (select from pg_db_role_setting where setrole = 0 and setdatabase = 0 and 'synchronous_commit=remote_apply' = any (setconfig))");
    boolean wanted = server.config().cluster().policy().remoteApply();
    if (server.isPrimary()
        && !wanted
        && (forAllRoles || found.hasValue(OwnedSettings.COMMIT, "remote_apply"))) {
      plan.addObstacle(
          "synchronous_commit is remote_apply, but the cluster's configuration would lower it to on",
          "type: primacy config set CLUSTER synchronous.remote_apply=true");
    } else if (server.isPrimary() && wanted && !forAllRoles) {
      plan.addLaterChange("make synchronous_commit = remote_apply the default of all roles");
    }
    if (!found.getValue(CONSUMERS_WAIT).isEmpty()
        && LogicalSlotReader.readSupport(server.session()) == SlotSupport.LOCAL) {
      plan.addObstacle(
          CONSUMERS_WAIT
              + " is set, which Primacy can maintain only from PostgreSQL 17.7 and 18.1 on",
          "install the newest minor version, or empty that setting");
    }
    if (server.isPrimary()
        && !found.getValue(OwnedSettings.STANDBY_NAMES).isEmpty()
        && server.queryLong(SENDERS + " and sync_priority > 0") == 0) {
      plan.addNote(
          "synchronous_standby_names names no connected standby, so commits wait until primacy adopt has replaced that setting");
    }
  }

  private void checkStandby() throws SQLException {
    Optional<String> target =
        OwnedSettings.RECOVERY_TARGETS.stream()
            .filter(name -> !found.getValue(name).isEmpty())
            .findFirst()
            .or(() -> Optional.of(TIMELINE).filter(name -> !found.hasValue(name, "latest")));
    if (!server.config().directory().startsAsStandby()) {
      plan.addObstacle(
          "PostgreSQL is in recovery without standby.signal",
          "if this is a restore, let it reach its target, and run: select pg_promote(); otherwise create that file, and restart this server");
    } else if (target.isPresent()) {
      plan.addObstacle(
          "%s is '%s', so this standby may stop following its primary"
              .formatted(target.get(), found.getValue(target.get())),
          "remove that setting, and restart this standby");
    } else if (server.queryBoolean("pg_is_wal_replay_paused()")) {
      plan.addObstacle(
          "replay is paused, so this standby could not connect again",
          "run: select pg_wal_replay_resume()");
    }
    if (!found.hasValue("recovery_min_apply_delay", "0")) {
      plan.addNote(
          "this delayed standby receives no WAL for up to %s, because it connects again only when it has replayed the WAL that it already has; so that commits do not wait for it as a synchronous standby, set agent.tags.acknowledge to false on its host"
              .formatted(found.getValue("recovery_min_apply_delay")));
    }
    if (!found.getValue(OwnedSettings.RESTORE_COMMAND).isEmpty()
        && server.config().cluster().postgres().backup().restoreCommand().isEmpty()) {
      plan.addNote(
          "a standby that falls behind will not read the archive, unless you copy its restore_command to backup.restore_command");
    }
  }

  /**
   * Plans to remove the settings that an earlier recovery has left. Otherwise every backup and
   * clone would carry the target of an old restore.
   */
  private void forgetRecovery(LocalInstance instance) throws IOException {
    DataDirectory directory = server.config().directory();
    List<String> left =
        directory.readAutoConf().settings().entrySet().stream()
            .filter(s -> isRecoverySetting(s.getKey()) && !s.getValue().matches("|latest"))
            .map(Map.Entry::getKey)
            .toList();
    if (!left.isEmpty()) {
      plan.addChange(
          "remove what an earlier recovery has left in postgresql.auto.conf: "
              + String.join(", ", left),
          () -> new SettingsWriter(instance).edit(file -> file.without(left)));
    }
  }

  private void announceReplication() throws SQLException {
    boolean hasConsumers = LogicalSlotReader.readSupport(server.session()) == SlotSupport.FAILOVER;
    for (String name :
        hasConsumers
            ? List.of(OwnedSettings.STANDBY_NAMES, CONSUMERS_WAIT)
            : List.of(OwnedSettings.STANDBY_NAMES)) {
      plan.addLaterChange(
          "change %s from '%s' to %s"
              .formatted(
                  name,
                  found.getValue(name),
                  server.isPrimary()
                      ? "the synchronous standbys that Primacy chooses"
                      : "a name that no standby has, until Primacy promotes this server"));
    }
    if (server.isPrimary()) {
      plan.addLaterChange(
          "create standby.signal, so that this server takes writes after a restart only when Primacy promotes it");
    } else if (!server.isStandbyLeader() || !server.config().source().hosts().isEmpty()) {
      plan.addLaterChange(
          "replace primary_conninfo, and connect to the %s again as %s"
              .formatted(server.nameUpstream(), server.config().replication().user()));
      if (hasConsumers && !server.inStandbyCluster()) {
        plan.addLaterChange(
            "switch hot_standby_feedback and sync_replication_slots on while the primary has a failover slot");
      }
    }
  }
}
