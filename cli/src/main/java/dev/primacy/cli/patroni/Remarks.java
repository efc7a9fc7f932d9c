package dev.primacy.cli.patroni;

import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the operator should know about Patroni's keys. Keys with the same remark are listed
 * together.
 */
final class Remarks {

  private final Map<String, Set<String>> blocking = new LinkedHashMap<>();
  private final Map<String, Set<String>> lost = new LinkedHashMap<>();
  private final Map<String, Set<String>> different = new LinkedHashMap<>();
  private final Map<String, Set<String>> needless = new LinkedHashMap<>();

  void addBlocker(String key, String remedy) {
    add(blocking, key, remedy);
  }

  void addUnsupported(String key, String instead) {
    add(lost, key, instead);
  }

  void addDifference(String key, String how) {
    add(different, key, how);
  }

  void addNeedless(String key, String why) {
    add(needless, key, why);
  }

  private static void add(Map<String, Set<String>> group, String key, String remark) {
    group.computeIfAbsent(remark, _ -> new TreeSet<>()).add(key);
  }

  /** The most important group comes last, where it stays on the screen. */
  void print(PrintStream out) {
    print(out, "Not needed", needless);
    print(out, "Carried over, but check", different);
    print(out, "Not carried over", lost);
    print(out, "Before you can adopt", blocking);
  }

  private static void print(PrintStream out, String heading, Map<String, Set<String>> group) {
    if (!group.isEmpty()) {
      out.printf("%n%s:%n", heading);
    }
    group.forEach(
        (remark, keys) -> out.printf("  %s%n      %s%n", String.join(", ", keys), remark));
  }
}
