package dev.primacy.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * What is asked of every text file of the tree, as far as a look at its path and lines can tell.
 */
final class HouseRules {

  /** "Manager" is the word for our own process; these are about it. */
  private static final Set<String> NAMED_AFTER_THE_PROCESS =
      Set.of("Manager", "SimulatedManager", "FakeManager");

  private static final String KINDS_OF_DURATION =
      "TIMEOUT|INTERVAL|DELAY|BACKOFF|GRACE_PERIOD|WINDOW|THRESHOLD|TTL|MARGIN|ESTIMATE";

  private static final List<Line> LINE_RULES =
      List.of(
          line(
              "an open end in a comment: finish it or file it",
              ".*\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b.*"),
          line("a path of one machine", ".*(^|[^\\w.$}-])/(work|tmp)/.*"),
          line(
              "the host of a package registry",
              ".*\\b(repo1?\\.maven|maven\\.apache\\.org/maven2|registry\\.npmjs|deb\\.debian"
                  + "|archive\\.ubuntu|pypi\\.org|(?<!install |need )docker\\.io|ghcr\\.io|proxy\\.golang).*"),
          line("a test that sleeps: await a condition", ".*\\bThread\\.sleep\\b.*")
              .in(HouseRules::isTest),
          line(
              "a mocking library: write a fake", "import .*(mockito|easymock|jmockit|powermock).*"),
          line(
                  "a test that may be skipped: let it fail, and name what it needs in .ci/tools",
                  ".*\\borg\\.(junit|assertj|opentest4j)\\..*(Assumptions|Disabled|Enabled|ExecutionCondition|TestAborted).*")
              .in(HouseRules::isTest),
          line(
                  "a method that acts, named by a participle: use a verb",
                  ".*\\bvoid [a-z]+[a-df-z]ed\\(.*")
              .in(HouseRules::isProduct),
          line(
                  "a path in /proc or /sys outside the module os: add a method there",
                  "(?!\\s*(//|/?\\*)).*((?<![\\w.])(\\.\\.)?/(proc|sys)(/[^\\s\"]*)?[\";]|\"(proc|sys)[/\"]).*")
              .in(HouseRules::isProductOutsideOs),
          line(
                  "a call of the C library outside the module os: add a method to Libc",
                  ".*\\bjava\\.lang\\.foreign\\.(Linker|SymbolLookup)\\b.*")
              .in(HouseRules::isProductOutsideOs),
          line("a dependency of the module os, which all others may use", ".*<dependency>.*")
              .in("os/pom.xml"::equals),
          line(
                  "a diagnostic that is recognized by its words: use its code or a field",
                  ".*\\bget(Remedy|Trouble|Problem|Message)\\(\\)\\)?\\.(contains|(starts|ends)With|matches|replace\\w*)\\(.*"
                      + "|.*\\.(contains|(starts|ends)With|matches)\\([^)]*\"[^\"]*[a-z]{2} [a-z]{2}.*")
              .in(path -> path.matches("(manager|cli)/src/main/java/.*")),
          line(
                  "a duration that does not say what it is: begin with MAX_ or MIN_, or end in "
                      + KINDS_OF_DURATION,
                  " *([a-z]+ )*Duration (?!MAX_|MIN_|(\\w+_)?(%s) )[A-Z][A-Z0-9_]* =.*"
                      .formatted(KINDS_OF_DURATION))
              .in(HouseRules::isProduct),
          line(
                  "a limit that does not say so: begin with MAX_ or MIN_, or end in TIMEOUT",
                  ".* final \\S+ (FOR|MOST|LEAST|FEWEST|LONGEST|SHORTEST|LARGEST|SMALLEST)(_\\w+)? =.*")
              .in(HouseRules::isProduct),
          line(
                  "an action that is not pinned: name its commit, since a tag can be moved",
                  ".*\\buses: (?!\\S+@[0-9a-f]{40} ).*")
              .in(path -> path.startsWith(".github/")),
          line("an author: the history knows", "\\s*\\*? ?@author .*"),
          line(
              "commented-out code",
              "\\s*//\\s*(import .*|return .*|[\\w.]+\\(.*\\)|[\\w<>]+ \\w+ = .*);"),
          line("a default where the compiler should nag: list the cases", ".*\\bdefault *(->|:).*")
              .in(path -> path.startsWith("core/src/main/")));

  private static final List<Name> NAME_RULES =
      List.of(
          new Name("a class name that says nothing", "\\w*(Util|Utils|Helper|Helpers|Impl|Misc)"),
          new Name("a Manager that is not the process", "\\w+Manager"));

  private static final Pattern VAGUE_PACKAGE =
      Pattern.compile(".*/(util|utils|common|impl|helper|helpers|misc|model|service)/[^/]+\\.java");

  private HouseRules() {}

  /** Returns what is wrong with the file, one sentence each. */
  static List<String> broken(String path, List<String> lines) {
    List<String> found = new ArrayList<>();
    String file = path.substring(path.lastIndexOf('/') + 1);
    if (VAGUE_PACKAGE.matcher(path).matches()) {
      found.add(path + ": a package that says nothing");
    }
    if (file.endsWith(".java")) {
      found.addAll(brokenNames(path, file.substring(0, file.length() - ".java".length())));
    }
    for (int i = 0; i < lines.size(); i++) {
      for (Line rule : LINE_RULES) {
        if (rule.where.test(path) && rule.pattern.matcher(lines.get(i)).matches()) {
          found.add("%s:%d: %s".formatted(path, i + 1, rule.what));
        }
      }
    }
    return found;
  }

  private static List<String> brokenNames(String path, String type) {
    return NAME_RULES.stream()
        .filter(rule -> type.matches(rule.pattern) && !NAMED_AFTER_THE_PROCESS.contains(type))
        .map(rule -> path + ": " + rule.what)
        .toList();
  }

  private static boolean isProduct(String path) {
    return path.contains("/src/main/") && !path.startsWith("testing/");
  }

  private static boolean isProductOutsideOs(String path) {
    return isProduct(path) && path.endsWith(".java") && !path.startsWith("os/");
  }

  private static boolean isTest(String path) {
    return path.contains("/src/test/");
  }

  private static Line line(String what, String pattern) {
    return new Line(what, Pattern.compile(pattern), _ -> true);
  }

  private record Name(String what, String pattern) {}

  private record Line(String what, Pattern pattern, Predicate<String> where) {
    Line in(Predicate<String> only) {
      return new Line(what, pattern, only);
    }
  }
}
