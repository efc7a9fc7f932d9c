package dev.primacy.agent.server.settings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CHANGED_BACK;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Remembers for a while which settings the agent has changed back, so that operators see it. */
public final class RevertedSettings {

  private static final Logger LOGGER = LoggerFactory.getLogger(RevertedSettings.class);
  private static final Duration FINDING_TTL = Duration.ofMinutes(10);

  private record Entry(ServerFinding finding, Deadline until) {}

  private final SortedMap<String, Entry> entries = new TreeMap<>();

  /**
   * Adds a setting.
   *
   * @param needed the value that Primacy needs
   * @param byHand the value that somebody had set
   */
  void add(String name, String needed, String byHand) {
    ServerFinding finding =
        ServerFinding.newBuilder()
            .setKind(SERVER_FINDING_KIND_CHANGED_BACK)
            .setWarning(true)
            .setName(name)
            .setValue(needed)
            .setOther(byHand)
            .build();
    LOGGER.warn("{} was changed to '{}' by hand; changed back to '{}'", name, byHand, needed);
    entries.put(name, new Entry(finding, Deadline.after(FINDING_TTL)));
  }

  List<ServerFinding> findings() {
    entries.values().removeIf(entry -> entry.until().hasPassed());
    return entries.values().stream().map(Entry::finding).toList();
  }
}
