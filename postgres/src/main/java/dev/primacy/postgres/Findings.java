package dev.primacy.postgres;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the agent's tasks have found for operators. A finding that is published here reaches the
 * log, {@code status}, {@code check}, the status page and the metrics. Any thread may use it.
 */
public final class Findings {
  private static final Logger LOGGER = LoggerFactory.getLogger(Findings.class);

  private final Map<String, List<ServerFinding>> bySubject = new ConcurrentSkipListMap<>();

  /**
   * Returns a finding that makes {@code check} fail. Every reader sees it, so it must not hold the
   * text or the output of a user's command.
   *
   * @param name tells it from others of its kind, such as a slot's name; may be empty
   * @param message what happened and what it means; it is shown after "node: "
   * @param remedy what to type or change
   */
  public static ServerFinding problem(
      ServerFindingKind kind, String name, String message, String remedy) {
    return ServerFinding.newBuilder()
        .setKind(kind)
        .setName(name)
        .setCause(message)
        .setRemedy(remedy)
        .build();
  }

  /** Like {@link #problem}, but {@code check} passes. */
  public static ServerFinding warning(
      ServerFindingKind kind, String name, String message, String remedy) {
    return problem(kind, name, message, remedy).toBuilder().setWarning(true).build();
  }

  /** Returns the message and the remedy as one line. */
  public static String describe(ServerFinding finding) {
    return finding.getCause() + (finding.getRemedy().isEmpty() ? "" : "; " + finding.getRemedy());
  }

  /**
   * Replaces all findings about a subject. A finding is logged only when its kind and name are new,
   * so the figures in its message may change with each call.
   *
   * @param subject belongs to one task, and reads well in the log: "replication slots"
   */
  public void publish(String subject, List<ServerFinding> found) {
    List<ServerFinding> before =
        Objects.requireNonNullElse(bySubject.put(subject, List.copyOf(found)), List.of());
    found.stream()
        .filter(one -> before.stream().noneMatch(old -> isSame(old, one)))
        .forEach(one -> LOGGER.warn("{}", describe(one)));
    if (found.isEmpty() && !before.isEmpty()) {
      LOGGER.info("this node no longer reports a problem with {}", subject);
    }
  }

  public boolean has(String subject) {
    return !bySubject.getOrDefault(subject, List.of()).isEmpty();
  }

  public void clear() {
    bySubject.clear();
  }

  public List<ServerFinding> all() {
    return bySubject.values().stream().flatMap(List::stream).toList();
  }

  private static boolean isSame(ServerFinding one, ServerFinding other) {
    return one.getKind() == other.getKind()
        && one.getName().equals(other.getName())
        && one.getWarning() == other.getWarning();
  }
}
