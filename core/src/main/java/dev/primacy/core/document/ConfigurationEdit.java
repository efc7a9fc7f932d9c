package dev.primacy.core.document;

import static dev.primacy.core.config.ConfigurationKeys.BACKUP_RESTORE_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.HBA;
import static dev.primacy.core.config.ConfigurationKeys.IDENT;
import static dev.primacy.core.config.ConfigurationKeys.INITDB;
import static dev.primacy.core.config.ConfigurationKeys.SOURCE_ARCHIVE;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE;
import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_STANDBYS;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.config.ValueType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What an operator wants to change. The leader applies it to the newest configuration, so edits of
 * different keys do not undo each other.
 *
 * @param set the keys with their new values. {@code hba} and {@code ident} may occur once for each
 *     line
 * @param unset the keys or sections that return to their defaults
 * @param replacesAll whether every key that {@code set} omits returns to its default
 */
public record ConfigurationEdit(List<Setting> set, List<String> unset, boolean replacesAll) {

  /**
   * Each order carries a copy of the configuration. To recover lost managers, an agent sends that
   * copy back in one message of at most 256 KiB.
   */
  public static final int MAX_BYTES = 32 * 1024;

  // A line break would begin another line in PostgreSQL's files. U+FFFD stands for a damaged
  // character.
  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{FFFD}-\\x{FFFF}&&[^\\t]]");

  public ConfigurationEdit {
    set = List.copyOf(set);
    unset = unset.stream().map(key -> Setting.of(key).key()).toList();
  }

  /** The outcome of an edit. */
  public sealed interface Result {
    /** The next version, or the same configuration if the edit changes nothing. */
    record Valid(ClusterConfiguration configuration) implements Result {}

    /** One message for each mistake, and the rest of the edit, in which the nodes may find more. */
    record Invalid(List<String> problems, ClusterConfiguration rest) implements Result {}
  }

  /**
   * @param hasDatabase whether initdb has run, so that its options are fixed
   */
  public Result applyTo(ClusterConfiguration current, boolean hasDatabase) {
    ConfigurationDocument document = new ConfigurationDocument(current);
    List<String> problems = new ArrayList<>();
    document.reset(key -> replacesAll && !(hasDatabase && key.startsWith(INITDB)));
    unsetKeys(document, problems);
    setKeys(document, problems);
    findZoneProblem(document).ifPresent(problems::add);
    findSourceProblem(document.toPostgresConfiguration()).ifPresent(problems::add);
    findRoleWithoutRules(document.toPostgresConfiguration()).ifPresent(problems::add);
    Optional<String> tooLarge = findSizeProblem(document);
    tooLarge.ifPresent(problems::add);
    if (hasDatabase) {
      problems.addAll(findInitdbProblems(new ConfigurationDocument(current), document));
    }
    return problems.isEmpty()
        ? new Result.Valid(
            current.withNextVersion(document.toPolicy(), document.toPostgresConfiguration()))
        : new Result.Invalid(
            List.copyOf(problems),
            tooLarge.isPresent()
                ? current
                : current.withNextVersion(current.policy(), document.toPostgresConfiguration()));
  }

  /** Returns a message about a key, with its file and line if this edit has them. */
  private String formatProblem(String key, String what) {
    return findSetting(key).orElse(Setting.of(key)).formatProblem(what);
  }

  /** Returns the managers' and the nodes' messages as one list, in the order of the file. */
  public List<String> mergeProblems(List<String> ofManagers, List<String> ofNodes) {
    return Stream.concat(ofManagers.stream(), ofNodes.stream().map(this::prefixLocation))
        .sorted(Comparator.comparingInt(this::findPosition))
        .toList();
  }

  private int findPosition(String message) {
    return (int)
        set.stream().takeWhile(setting -> !message.startsWith(setting.place() + ": ")).count();
  }

  /**
   * Puts the file and line before a message of a node, if it names a parameter or quotes a line.
   */
  private String prefixLocation(String message) {
    return set.stream()
        .filter(setting -> !setting.place().isEmpty() && isAbout(message, setting))
        .findFirst()
        .map(setting -> setting.place() + ": " + message)
        .orElse(message);
  }

  private static boolean isAbout(String message, Setting setting) {
    return ConfigurationKeys.hasLines(setting.key())
        ? setting.values().stream().anyMatch(line -> message.contains("'" + line + "'"))
        : message.contains(setting.key() + ":");
  }

  private Optional<Setting> findSetting(String key) {
    return set.stream().filter(setting -> setting.key().equals(key)).findFirst();
  }

  private void unsetKeys(ConfigurationDocument document, List<String> problems) {
    for (String key : unset) {
      if (ConfigurationKeys.isSection(key)) {
        document.reset(other -> other.startsWith(key + "."));
      } else if (ConfigurationKeys.findType(key).isPresent()) {
        document.reset(key::equals);
      } else {
        problems.add(formatProblem(key, KeyAdvice.explainUnknownKey(key)));
      }
    }
  }

  private void setKeys(ConfigurationDocument document, List<String> problems) {
    SortedMap<String, List<String>> taken = new TreeMap<>();
    for (Setting setting : set) {
      Optional<String> mistake = findMistake(setting, taken.containsKey(setting.key()));
      if (mistake.isPresent()) {
        problems.add(setting.formatProblem(mistake.get()));
      } else {
        taken.computeIfAbsent(setting.key(), _ -> new ArrayList<>()).addAll(normalize(setting));
      }
    }
    taken.forEach(document::set);
  }

  private static List<String> normalize(Setting setting) {
    ValueType<?> type = ConfigurationKeys.findType(setting.key()).orElseThrow();
    return setting.values().stream().flatMap(text -> type.normalize(text).stream()).toList();
  }

  private static Optional<String> findMistake(Setting setting, boolean isRepeated) {
    Optional<ValueType<?>> type = ConfigurationKeys.findType(setting.key());
    if (ConfigurationKeys.isParameterSection(setting.key()) && !setting.place().isEmpty()) {
      return Optional.of(
          "this line sets no parameter; write name = 'value' in pasted text, and otherwise NAME: VALUE");
    }
    if (type.isEmpty()) {
      return Optional.of(KeyAdvice.explainUnknownKey(setting.key()));
    }
    if (setting.values().stream().anyMatch(UNPRINTABLE.asPredicate())) {
      return Optional.of("contains a line break or an unprintable character; remove it");
    }
    if (setting.values().stream().anyMatch(value -> value.endsWith(ConfigurationDiff.HIDDEN))) {
      return Optional.of(
          "is the masked value that the history shows, or that a read-only certificate gets; write the real value");
    }
    if (ConfigurationKeys.hasLines(setting.key())) {
      return setting.values().stream()
          .flatMap(line -> findLineMistake(setting.key(), line).stream())
          .findFirst();
    }
    if (isRepeated || setting.values().size() > 1) {
      return Optional.of("has several values; write the key once, with one value");
    }
    if (setting.values().isEmpty()) {
      return Optional.of("has no value; remove the key, or write " + type.get().expected());
    }
    return normalize(setting).isEmpty()
        ? Optional.of(
            "'%s' is not valid; write %s"
                .formatted(setting.values().getFirst(), type.get().expected()))
        : KeyAdvice.describeHarm(setting.key(), setting.values().getFirst().strip())
            .or(() -> KeyAdvice.findMissingPlaceholder(setting.key(), setting.values().getFirst()));
  }

  private static Optional<String> findLineMistake(String key, String line) {
    ClientRule rule = ClientRule.of(line);
    if (ConfigurationKeys.toCommonKey(key).equals(IDENT.name())) {
      return rule.words().size() < 3
          ? Optional.of("'" + line + "' is too short; write: MAP SYSTEM-USER DATABASE-USER")
          : Optional.empty();
    }
    // The history keeps this message, so the check must not quote a password.
    String shown = ConfigurationDiff.redactSecret(key, line);
    return rule.findMistake()
        .map(m -> "'%s' %s; %s".formatted(shown, m.what().replaceFirst("=.*'", "=...'"), m.fix()));
  }

  private Optional<String> findZoneProblem(ConfigurationDocument document) {
    return document.toPolicy().otherZone() && document.toPolicy().synchronousStandbys() == 0
        ? Optional.of(
            formatProblem(
                findSetting(SYNCHRONOUS_STANDBYS.name()).isPresent()
                    ? SYNCHRONOUS_STANDBYS.name()
                    : SYNCHRONOUS_OTHER_ZONE.name(),
                "commits cannot wait for another zone if they wait for no standby; set %s=false, or %s=1"
                    .formatted(SYNCHRONOUS_OTHER_ZONE, SYNCHRONOUS_STANDBYS)))
        : Optional.empty();
  }

  private Optional<String> findSourceProblem(PostgresConfiguration postgres) {
    return postgres.source().archive() && postgres.backup().restoreCommand().isEmpty()
        ? Optional.of(
            formatProblem(
                SOURCE_ARCHIVE.name(),
                "needs a command that reads the archive; set " + BACKUP_RESTORE_COMMAND))
        : Optional.empty();
  }

  /** The default rule would admit more clients in that role, or none on adopted data. */
  private Optional<String> findRoleWithoutRules(PostgresConfiguration postgres) {
    return Stream.of(ServerRole.values())
        .filter(role ->
            !postgres.byRole().listRules().isEmpty() && postgres.resolveFor(role).hba().isEmpty())
        .findFirst()
        .map(role -> role.qualify(HBA.name()))
        .map(key ->
            formatProblem(
                key, "is missing, but the other role has its own rules; set it too, or set hba"));
  }

  private static Optional<String> findSizeProblem(ConfigurationDocument document) {
    return document.sizeInBytes() <= MAX_BYTES
        ? Optional.empty()
        : Optional.of(
            "the configuration would have "
                + document.sizeInBytes()
                + " bytes, and the limit is "
                + MAX_BYTES
                + "; put long lists into the hosts' files");
  }

  private List<String> findInitdbProblems(
      ConfigurationDocument before, ConfigurationDocument after) {
    return ConfigurationKeys.names().stream()
        .filter(key -> key.startsWith(INITDB) && !before.get(key).equals(after.get(key)))
        .map(key ->
            formatProblem(
                key,
                "cannot change, because the database exists already; "
                    + (before.get(key).isEmpty() ? "leave it out" : "keep " + before.getText(key))))
        .toList();
  }
}
