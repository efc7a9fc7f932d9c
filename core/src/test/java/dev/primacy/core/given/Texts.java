package dev.primacy.core.given;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Parses the short forms in which tests write values; byte positions are decimal. */
public final class Texts {

  private Texts() {}

  public static NodeId node(String name) {
    return new NodeId(name);
  }

  /** Parses node names such as {@code "b c"}; an empty text or {@code nobody} means no node. */
  public static List<NodeId> nodes(String names) {
    return words(names).stream().map(NodeId::new).toList();
  }

  public static List<String> words(String text) {
    String trimmed = text.strip();
    return trimmed.isEmpty() || trimmed.equals("nobody")
        ? List.of()
        : Arrays.asList(trimmed.split("\\s+", -1));
  }

  /** Returns the timeline of this number that the log chose. */
  public static Timeline timeline(int number) {
    return new Timeline(number, 0);
  }

  /**
   * Parses {@code 2}, or {@code 2*} for a timeline of that number that was begun by hand. Another
   * site's failover began {@code 2=} without loss, {@code 2~} within a limit, and {@code 2!} by
   * force. The promotion of a site began {@code 2^}, and {@code 2?} beside a primary.
   */
  private static Timeline timeline(String text) {
    int number = Integer.parseInt(text.replaceAll("\\D", ""));
    if (text.endsWith("^") || text.endsWith("?")) {
      return timeline(number + "!").asSitePromotion(text.endsWith("?"));
    }
    int loss = "=~!".indexOf(text.charAt(text.length() - 1));
    if (loss >= 0) {
      return Timeline.ofPromotion(number, 17, List.of(Timeline.PossibleLoss.values()).get(loss));
    }
    return text.endsWith("*") ? new Timeline(number, 4711L << 50) : timeline(number);
  }

  public static Lsn lsn(long value) {
    return new Lsn(value);
  }

  /** Parses {@code 2:90}: byte 90 of timeline 2. */
  public static Position at(String text) {
    int colon = text.indexOf(':');
    return new Position(
        timeline(text.substring(0, colon)), new Lsn(Long.parseLong(text.substring(colon + 1))));
  }

  /** Parses {@code "1:90 2:110 4"}: timeline 1 up to 90, then 2 up to 110, now 4. */
  public static Lineage lineage(String text) {
    List<String> words = words(text);
    List<Position> branches = new ArrayList<>();
    words.subList(0, words.size() - 1).forEach(word -> branches.add(at(word)));
    return new Lineage(branches, timeline(words.getLast()));
  }
}
