package dev.primacy.agent.adoption.release;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.StandbyLimits;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The agent's command line in {@code postmaster.opts}, which {@code pg_ctl restart} would repeat
 * for ever.
 */
record StartOptions(DataDirectory directory) {

  private static final Pattern SETTING = Pattern.compile(" \"-c\" \"(\\w+)=([^\"]*)\"");

  /**
   * Returns the settings that the agent has raised, because the standby would not start otherwise.
   */
  Map<String, String> readRaisedLimits() throws IOException {
    return SETTING
        .matcher(readIfStartedByAgent().orElse(""))
        .results()
        .filter(setting -> StandbyLimits.NAMES.contains(setting.group(1)))
        .collect(Collectors.toMap(s -> s.group(1), s -> s.group(2), (_, later) -> later));
  }

  void removeOwned(LocalServerSettings config) throws IOException {
    Optional<String> text = readIfStartedByAgent();
    if (text.isPresent()) {
      Set<String> owned =
          new TreeSet<>(
              OwnedSettings.buildCommandLineSettings(config, directory.readMajorVersion())
                  .keySet());
      owned.addAll(StandbyLimits.NAMES);
      owned.add("hot_standby");
      DurableFiles.writeIfChanged(
          file(),
          SETTING.matcher(text.get()).replaceAll(s -> owned.contains(s.group(1)) ? "" : "$0"));
    }
  }

  /** Empty if somebody else has started the server. */
  private Optional<String> readIfStartedByAgent() throws IOException {
    return DurableFiles.read(file()).filter(text -> text.contains(" \"recovery_target_xid=\""));
  }

  private Path file() {
    return directory.path().resolve("postmaster.opts");
  }
}
