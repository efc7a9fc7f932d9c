package dev.primacy.agent.adoption;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ClientRulesFile;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.datadir.AdoptionNote;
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
  private final FoundServer server;
  private final LocalServerSettings config;
  private final FoundSettings found;
  private final AdoptionPlan plan;
  private final AdoptionNote note;
  private final SortedMap<String, String> carried;
  private final HostOwnedFiles files;
  private final SortedMap<String, String> wanted;

  OperatorFiles(FoundServer server, AdoptionPlan plan) throws IOException, SQLException {
    this.server = server;
    this.config = server.config();
    this.found = server.settings();
    this.plan = plan;
    this.note = findFacts();
    this.carried = findCarried();
    this.files = HostOwnedFiles.afterAdoption(config, note, carried);
    this.wanted = files.settings();
  }

  private AdoptionNote findFacts() throws SQLException, IOException {
    Set<AdoptionNote.Fact> facts = EnumSet.noneOf(AdoptionNote.Fact.class);
    if (server.holds("current_setting('data_checksums') = 'on'")) {
      facts.add(AdoptionNote.Fact.CHECKSUMS);
    }
    if (found.is(OwnedSettings.COMMIT, "remote_apply")) {
      facts.add(AdoptionNote.Fact.REMOTE_APPLY);
    }
    // A node that has verified others in an earlier cluster goes on, so they must be able to verify
    // it.
    if (found.line("ssl_cert_file").filter(FoundSettings.Line::isPrimacys).isPresent()
        || ReplicationTls.hasVerified(config)) {
      facts.add(AdoptionNote.Fact.AGENT_CERTIFICATE);
    }
    return new AdoptionNote(facts);
  }

  /** Returns the settings that are in force without a file, and that the next start would lose. */
  private SortedMap<String, String> findCarried() throws IOException {
    SortedMap<String, String> all = new TreeMap<>(found.commandLine);
    Stream.of(HostOwnedFiles.LISTEN, HostOwnedFiles.SOCKETS)
        .filter(name -> found.line(name).isEmpty())
        .forEach(name -> all.put(name, found.value(name)));
    all.replaceAll((name, _) -> found.value(name));
    all.keySet()
        .removeAll(OwnedSettings.detached(config, config.directory().majorVersion()).keySet());
    all.keySet()
        .removeIf(name ->
            name.matches(
                    "config_file|data_directory|port|hot_standby|recovery_target.*|promote_trigger_file")
                || config.parameters().containsKey(name)
                || found
                    .line(name)
                    .filter(line -> line.isPrimacys() || found.is(name, line.value()))
                    .isPresent());
    return all;
  }

  /** Returns the value that the files will give to a setting. */
  String next(String name) {
    return overriding(name)
        .map(FoundSettings.Line::value)
        .orElseGet(() -> wanted.getOrDefault(name, found.value(name)));
  }

  private Optional<FoundSettings.Line> overriding(String name) {
    return found
        .line(name)
        .filter(line ->
            line.isAlterSystem()
                || (!line.isPrimacys()
                    && found.lines.stream()
                        .takeWhile(other -> !other.equals(line))
                        .anyMatch(FoundSettings.Line::isPrimacys)));
  }

  boolean leavesToOperator(String name) {
    return files.leavesToOperator(name);
  }

  /** Must come before anything else that writes a file of the server. */
  void addNote() {
    plan.change(
        "add Primacy's notes (primacy.*) to the data directory, and remove any from an earlier cluster",
        () -> {
          note.write(config.dataDir());
          AgentFile.deleteStale(Fates::atAdoption, config);
        });
  }

  void addSettings() {
    checkNextStart();
    plan.change(
        "write %s, include it in %s, and reload"
            .formatted(files.ownConfFile(), config.configFile()),
        () -> {
          files.addOwnConf();
          server.reload();
        });
    carried.forEach((name, value) ->
        plan.laterChange(
            "write %s = %s into postgresql.conf, so that the next start keeps it"
                .formatted(name, FoundSettings.shown(name, value))));
    wanted.forEach(this::announce);
    found.written.values().stream()
        .filter(line ->
            line.isPrimacys()
                && !wanted.containsKey(line.name())
                && !line.name().matches("password_encryption|" + SlotLimit.NAME))
        .forEach(line ->
            plan.laterChange(
                "remove %s = %s from primacy.conf, because the configuration does not have it"
                    .formatted(line.name(), FoundSettings.shown(line.name(), line.value()))));
    if (!note.has(AdoptionNote.Fact.CHECKSUMS) && !found.is("wal_log_hints", "on")) {
      plan.note(
          "the data have no checksums, so a failed primary is cloned instead of rewound, unless it ran with wal_log_hints = on");
    }
    if (!found.commandLine.containsKey("data_sync_retry")) {
      plan.afterRestart(
          "ALTER SYSTEM can no longer switch off fsync or synchronous_commit; until then the agent changes them back");
      plan.afterRestart(
          "PostgreSQL has the environment and the limits of its agent"
              + (found.is("logging_collector", "off")
                      && found.value("log_destination").contains("stderr")
                  ? ", and logs to " + config.serverLog()
                  : ""));
    }
  }

  private void announce(String name, String value) {
    if (found.is(name, value)) {
      return;
    }
    Optional<FoundSettings.Line> stronger = overriding(name);
    if (stronger.isPresent()) {
      plan.note(
          "%s does not become %s, because %s overrides it"
              .formatted(name, FoundSettings.shown(name, value), stronger.get().place()));
    } else if (found.needsRestart(name)) {
      plan.afterRestart("change " + found.change(name, value));
    } else {
      plan.laterChange("change " + found.change(name, value));
    }
  }

  private void checkNextStart() {
    for (ServerFinding line : ConfigurationFiles.obstacles(config)) {
      String name = line.getName();
      boolean isReplaced =
          (wanted.containsKey(name) || carried.containsKey(name)) && overriding(name).isEmpty();
      if (!isReplaced && !(name.equals("wal_level") && found.is(name, "minimal"))) {
        plan.obstacle(
            "%s sets %s to '%s', but the next start needs '%s'"
                .formatted(line.getCause(), name, line.getValue(), line.getOther()),
            "remove that line");
      }
    }
    for (String name : carried.keySet()) {
      overriding(name)
          .ifPresent(line ->
              plan.obstacle(
                  "without PostgreSQL's present command line, %s would change %s"
                      .formatted(line.place(), found.change(name, line.value())),
                  "remove that line"));
    }
  }

  void addClientRules(boolean encrypted) {
    plan.change(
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
                "PostgreSQL refuses a client rule: " + rules.errors().getFirst().getCause());
          }
          ClientRulesFile.refreshUserMaps(server.session(), config);
          files.refresh();
          files.refreshPassFile();
          server.reload();
        });
    if (!config.configFileIsInside() || !config.hbaFileIsInside()) {
      plan.note(
          "for clones, your settings and client rules are copied into the data directory (primacy.inherited-*); backups and the replication role then see any password in them");
    }
    config.hba().stream()
        .filter(rule -> !LocalServerSettings.DEFAULT_HBA.contains(rule))
        .forEach(rule ->
            plan.laterChange(
                "put the configured client rule '%s' above your own"
                    .formatted(ClientRulesFile.withoutOptions(rule))));
    config
        .ident()
        .forEach(map ->
            plan.laterChange("add the configured user map '%s' to pg_ident.conf".formatted(map)));
  }
}
