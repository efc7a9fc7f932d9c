package dev.primacy.agent.adoption;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ClientRulesFile;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Adds Primacy's include file and client rules to the operator's files. */
final class OperatorFiles {
  private final ExistingServer server;
  private final LocalServerSettings config;
  private final ExistingSettings found;
  private final AdoptionPlan plan;
  private final AdoptionMarkerFile marker;
  private final SortedMap<String, String> carried;
  private final HostOwnedFiles files;
  private final SortedMap<String, String> wanted;

  OperatorFiles(ExistingServer server, AdoptionPlan plan) throws IOException, SQLException {
    this.server = server;
    this.config = server.config();
    this.found = server.settings();
    this.plan = plan;
    this.marker = findFacts();
    this.carried = findInheritedSettings();
    this.files = HostOwnedFiles.previewAfterAdoption(config, marker, carried);
    this.wanted = files.buildSettings();
  }

  private AdoptionMarkerFile findFacts() throws SQLException, IOException {
    Set<AdoptionMarkerFile.Fact> facts = EnumSet.noneOf(AdoptionMarkerFile.Fact.class);
    if (server.queryBoolean("current_setting('data_checksums') = 'on'")) {
      facts.add(AdoptionMarkerFile.Fact.CHECKSUMS);
    }
    if (found.hasValue(OwnedSettings.COMMIT, "remote_apply")) {
      facts.add(AdoptionMarkerFile.Fact.REMOTE_APPLY);
    }
    // A node that has verified other servers in an earlier cluster continues to verify them. So the
    // other nodes must be able to verify its certificate too.
    if (found
            .findEffectiveLine("ssl_cert_file")
            .filter(ExistingSettings.Line::isWrittenByPrimacy)
            .isPresent()
        || ReplicationTls.hasVerified(config)) {
      facts.add(AdoptionMarkerFile.Fact.AGENT_CERTIFICATE);
    }
    return new AdoptionMarkerFile(facts);
  }

  /** Returns the settings that are in force without a file, and that the next start would lose. */
  private SortedMap<String, String> findInheritedSettings() {
    SortedMap<String, String> all = new TreeMap<>(found.commandLine);
    Stream.of(HostOwnedFiles.LISTEN, HostOwnedFiles.SOCKETS)
        .filter(name -> found.findEffectiveLine(name).isEmpty())
        .forEach(name -> all.put(name, found.getValue(name)));
    all.replaceAll((name, _) -> found.getValue(name));
    all.keySet().removeAll(OwnedSettings.buildDetachedSettings(config).keySet());
    all.keySet()
        .removeIf(name ->
            name.matches(
                    "config_file|data_directory|port|hot_standby|recovery_target.*|promote_trigger_file")
                || config.parameters().containsKey(name)
                || found
                    .findEffectiveLine(name)
                    .filter(line -> line.isWrittenByPrimacy() || found.hasValue(name, line.value()))
                    .isPresent());
    // If Primacy has managed this server before, the reserved connections that it set are kept.
    found.written.values().stream()
        .filter(line -> line.isWrittenByPrimacy() && line.name().endsWith("reserved_connections"))
        .filter(line -> !config.parameters().containsKey(line.name()))
        .forEach(line -> all.put(line.name(), line.value()));
    return all;
  }

  /** Returns the value that the files will give to a setting. */
  String findValueAfterReload(String name) {
    return findOverridingLine(name)
        .map(ExistingSettings.Line::value)
        .orElseGet(() -> wanted.getOrDefault(name, found.getValue(name)));
  }

  private Optional<ExistingSettings.Line> findOverridingLine(String name) {
    return found
        .findEffectiveLine(name)
        .filter(line ->
            line.isAlterSystem()
                || (!line.isWrittenByPrimacy()
                    && found.lines.stream()
                        .takeWhile(other -> !other.equals(line))
                        .anyMatch(ExistingSettings.Line::isWrittenByPrimacy)));
  }

  boolean isLeftToOperator(String name) {
    return files.isLeftToOperator(name);
  }

  /** Must come before anything else that writes a file of the server. */
  void addNote() {
    plan.addChange(
        "add Primacy's marker files (primacy.*) to the data directory, and remove any from an earlier cluster",
        () -> {
          marker.write(config.dataDir());
          AgentFile.deleteStale(Fates::atAdoption, config);
        });
  }

  void addSettings() {
    checkNextStart();
    plan.addChange(
        "write %s, include it in %s, and reload"
            .formatted(files.ownConfFile(), config.configFile()),
        () -> {
          files.addOwnConf();
          server.reload();
        });
    carried.forEach((name, value) ->
        plan.addLaterChange(
            "write %s = %s into postgresql.conf, so that the next start keeps it"
                .formatted(name, ExistingSettings.redactSecret(name, value))));
    wanted.forEach(this::announce);
    found.written.values().stream()
        .filter(line ->
            line.isWrittenByPrimacy()
                && !wanted.containsKey(line.name())
                && !carried.containsKey(line.name())
                && !line.name().matches("password_encryption|" + SlotLimit.NAME))
        .forEach(line ->
            plan.addLaterChange(
                "remove %s = %s from primacy.conf, because the configuration does not have it"
                    .formatted(
                        line.name(), ExistingSettings.redactSecret(line.name(), line.value()))));
    if (!marker.has(AdoptionMarkerFile.Fact.CHECKSUMS) && !found.hasValue("wal_log_hints", "on")) {
      plan.addNote(
          "the data have no checksums, so a failed primary is cloned instead of rewound, unless it ran with wal_log_hints = on");
    }
    if (!found.commandLine.containsKey("data_sync_retry")) {
      plan.addChangeAfterRestart(
          "ALTER SYSTEM can no longer switch off fsync or synchronous_commit; until then the agent changes them back");
      plan.addChangeAfterRestart(
          "PostgreSQL inherits the environment variables and resource limits of its agent"
              + (found.hasValue("logging_collector", "off")
                      && found.getValue("log_destination").contains("stderr")
                  ? ", and logs to " + config.serverLog()
                  : ""));
    }
  }

  private void announce(String name, String value) {
    if (found.hasValue(name, value)) {
      return;
    }
    Optional<ExistingSettings.Line> stronger = findOverridingLine(name);
    if (stronger.isPresent()) {
      plan.addNote(
          "%s does not become %s, because %s overrides it"
              .formatted(
                  name,
                  ExistingSettings.redactSecret(name, value),
                  stronger.get().formatLocation()));
    } else if (found.needsRestart(name)) {
      plan.addChangeAfterRestart("change " + found.describeChange(name, value));
    } else {
      plan.addLaterChange("change " + found.describeChange(name, value));
    }
  }

  private void checkNextStart() {
    for (ServerFinding line : ConfigurationFiles.findObstacles(config)) {
      String name = line.getName();
      boolean isReplaced =
          (wanted.containsKey(name) || carried.containsKey(name))
              && findOverridingLine(name).isEmpty();
      if (!isReplaced && !(name.equals("wal_level") && found.hasValue(name, "minimal"))) {
        plan.addObstacle(
            "%s sets %s to '%s', but the next start needs '%s'"
                .formatted(line.getCause(), name, line.getValue(), line.getOther()),
            "remove that line");
      }
    }
    for (String name : carried.keySet()) {
      findOverridingLine(name)
          .ifPresent(line ->
              plan.addObstacle(
                  "without PostgreSQL's present command line, %s would change %s"
                      .formatted(line.formatLocation(), found.describeChange(name, line.value())),
                  "remove that line"));
    }
  }

  void addClientRules(boolean encrypted) {
    plan.addChange(
        "add rules at the top of %s that admit the role %s from any address, with its password%s"
            .formatted(
                config.hbaFile(),
                config.replication().user(),
                encrypted ? " and only with TLS" : ""),
        () -> {
          ClientRulesFile rules = new ClientRulesFile();
          rules.refresh(server.session(), config);
          if (!rules.errors().isEmpty()) {
            throw new IOException(
                "PostgreSQL refuses a pg_hba.conf rule: " + rules.errors().getFirst().getCause());
          }
          ClientRulesFile.refreshUserMaps(server.session(), config);
          files.refresh();
          files.refreshPassFile();
          server.reload();
        });
    if (!config.isConfigFileInDataDir() || !config.isHbaFileInDataDir()) {
      plan.addNote(
          "for clones, your settings and pg_hba.conf rules are copied into the data directory (primacy.inherited-*); backups and the replication role then see any password in them");
    }
    config.hba().stream()
        .filter(rule ->
            !LocalServerSettings.DEFAULT_HBA.contains(rule)
                && !rule.equals(LocalServerSettings.ROLE_MARK))
        .forEach(rule ->
            plan.addLaterChange(
                "put the configured pg_hba.conf rule '%s' above your own"
                    .formatted(ClientRulesFile.stripOptions(rule))));
    config
        .ident()
        .forEach(map ->
            plan.addLaterChange(
                "add the configured user map '%s' to pg_ident.conf".formatted(map)));
  }
}
