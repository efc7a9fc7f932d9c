package dev.primacy.agent.adoption.release;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Takes the settings that only make sense with an agent out of {@code postgresql.auto.conf}. */
record PlainSettings(LocalServerSettings config) {

  private static final String CONSUMERS_WAIT = "synchronized_standby_slots";
  private static final String RESTART = "restart_after_crash";
  private static final Set<String> KEPT =
      Set.of("synchronous_commit", "fsync", "full_page_writes", "recovery_target_timeline");

  void write(SettingsWriter writer, boolean keepsRule) throws IOException {
    DataDirectory directory = config.directory();
    Map<String, String> present = directory.readAutoConf().settings();

    Set<String> removed = new TreeSet<>();
    OwnedSettings.buildDetachedSettings(config)
        .forEach((name, value) -> {
          if (value.equals(present.get(name)) && !KEPT.contains(name)) {
            removed.add(name);
          }
        });
    if (!wasManaged(present)) {
      // An unfinished adoption has not touched replication, so an empty value may be the
      // operator's.
      Set<String> hidden = ConfigurationFiles.listNamesBeforeAutoConf(config);
      removed.removeIf(
          name -> name.equals(RESTART) || ("".equals(present.get(name)) && hidden.contains(name)));
      writer.edit(file -> file.without(removed));
      return;
    }
    // Removes the recovery targets of an earlier restore. So far the agent's command line has
    // overridden them.
    Set<String> emptied = new TreeSet<>(OwnedSettings.RECOVERY_TARGETS);
    Stream.of(OwnedSettings.PRIMARY_CONNINFO, OwnedSettings.PRIMARY_SLOT)
        .filter(removed::contains)
        .forEach(emptied::add);
    Map<String, String> added = new TreeMap<>();
    if (!keepsRule) {
      emptied.addAll(List.of(OwnedSettings.STANDBY_NAMES, CONSUMERS_WAIT));
    } else if (removed.contains(OwnedSettings.STANDBY_NAMES)) {
      // After the release, no agent would replace the sentinel rule, so a real rule is written.
      int required = config.cluster().policy().synchronousStandbys();
      added.put(OwnedSettings.STANDBY_NAMES, required == 0 ? "" : "ANY " + required + " (*)");
      emptied.add(CONSUMERS_WAIT);
    }
    // An empty value would override the value that the next tool sets. So it is written only where
    // it must hide an older value in the other configuration files.
    removed.addAll(emptied);
    emptied.retainAll(ConfigurationFiles.listNamesBeforeAutoConf(config));
    emptied.forEach(name -> added.put(name, ""));
    writer.edit(file -> file.without(removed).with(added));
  }

  boolean wasManaged(Map<String, String> present) {
    String rule = present.get(OwnedSettings.STANDBY_NAMES);
    boolean namesGrants = rule != null && rule.matches("|ANY \\d+ \\(\".*_\\d+\"\\)");
    return DurabilityRule.SENTINEL.equals(rule)
        || (present.containsKey(RESTART)
            && (namesGrants || config.directory().hadDurabilityRule()));
  }
}
