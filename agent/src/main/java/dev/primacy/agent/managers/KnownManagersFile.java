package dev.primacy.agent.managers;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which an agent saves the managers that it knows. After a restart, it finds them even
 * if its configuration names only managers that no longer exist.
 *
 * <p>No promise depends on this file. If it is missing or damaged, the agent starts with the
 * configured managers.
 */
public final class KnownManagersFile {

  private static final String VERSION = "primacy managers 1";

  private static final Logger LOGGER = LoggerFactory.getLogger(KnownManagersFile.class);

  private final Path file;

  public KnownManagersFile(Path directory) {
    file = AgentFile.MANAGERS.pathIn(directory);
  }

  public KnownManagers load() {
    try {
      List<String> lines =
          DurableFiles.read(file).map(text -> text.lines().toList()).orElse(List.of());
      return lines.isEmpty() ? KnownManagers.NONE : parse(lines);
    } catch (IOException | RuntimeException e) {
      LOGGER.warn("{} is damaged and will be replaced: {}", file, FailureText.describe(e));
      return KnownManagers.NONE;
    }
  }

  private static KnownManagers parse(List<String> lines) {
    if (!lines.getFirst().equals(VERSION)) {
      throw new IllegalArgumentException("unknown format");
    }
    String[] stamp = lines.get(1).split(" ", -1);
    SortedMap<String, Address> addresses = new TreeMap<>();
    for (String line : lines.subList(2, lines.size())) {
      String[] manager = line.split(" ", -1);
      addresses.put(manager[0], Address.parse(manager[1]).orElseThrow());
    }
    return new KnownManagers(
        new RecoveryGeneration(Long.parseLong(stamp[0]), Long.parseLong(stamp[1])),
        Long.parseLong(stamp[2]),
        addresses);
  }

  void save(KnownManagers managers) {
    StringBuilder text = new StringBuilder(VERSION + "\n");
    text.append(managers.generation().number())
        .append(' ')
        .append(managers.generation().draw())
        .append(' ')
        .append(managers.index())
        .append('\n');
    managers
        .addresses()
        .forEach((name, address) -> text.append(name).append(' ').append(address).append('\n'));
    try {
      DurableFiles.write(file, text.toString());
    } catch (IOException e) {
      LOGGER.warn(
          "the agent cannot save the list of managers, and goes on: {}", FailureText.describe(e));
    }
  }
}
