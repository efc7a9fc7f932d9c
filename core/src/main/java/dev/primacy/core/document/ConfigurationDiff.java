package dev.primacy.core.document;

import static dev.primacy.core.config.ConfigurationKeys.HBA;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.units.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What differs between two configurations, and what that puts at risk. */
public record ConfigurationDiff(ClusterConfiguration before, ClusterConfiguration after) {

  static final String HIDDEN = "(hidden)";
  // Nothing is known about the parameters of extensions, which have a dot in their names.
  private static final Pattern MAY_HOLD_SECRET =
      Pattern.compile("parameters\\..*(command|conninfo|\\.).*|.*command");
  private static final Pattern HARMLESS =
      Pattern.compile("on|off|true|false|[0-9]{1,5}(ms|s|min|[kMG]B)?|");
  private static final Pattern LOGIN_OPTIONS = Pattern.compile("([=#]).*");
  private static final List<String> DURABILITY_KEYS =
      List.of(
          ConfigurationKeys.SYNCHRONOUS_STANDBYS.name(),
          ConfigurationKeys.SYNCHRONOUS_FALLBACK.name(),
          ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE.name(),
          ConfigurationKeys.FAILOVER_MAX_DATA_LOSS.name(),
          ConfigurationKeys.FAILOVER_MAX_LAG_LAST_SEEN.name(),
          ConfigurationKeys.FAILOVER_FENCE.name(),
          "parameters.full_page_writes");

  /** The old values after "- " and the new ones after "+ ", each with its key. */
  public List<String> formatLines() {
    return describe((_, value) -> value.isEmpty() ? "''" : value);
  }

  /**
   * Returns the differences in one line and without anything that may be a password, for logs and
   * the history.
   */
  public String summarize() {
    return String.join("; ", describe(ConfigurationDiff::redactSecret));
  }

  /** Returns the value of a key without anything that may be a password. */
  public static String redactSecret(String key, String value) {
    String common = ConfigurationKeys.toCommonKey(key);
    if (common.equals(HBA.name())) {
      return LOGIN_OPTIONS.matcher(value).replaceFirst("$1" + HIDDEN);
    }
    return MAY_HOLD_SECRET.matcher(common).matches() && !HARMLESS.matcher(value).matches()
        ? HIDDEN
        : value;
  }

  private List<String> describe(BinaryOperator<String> shown) {
    ConfigurationDocument from = new ConfigurationDocument(before);
    ConfigurationDocument to = new ConfigurationDocument(after);
    List<String> lines = new ArrayList<>();
    for (String key : Stream.concat(to.keys().stream(), from.keys().stream()).distinct().toList()) {
      List<String> removed = new ArrayList<>(from.get(key));
      List<String> added = new ArrayList<>(to.get(key));
      dropCommonEnds(removed, added);
      removed.forEach(value -> lines.add("- " + key + ": " + shown.apply(key, value)));
      added.forEach(value -> lines.add("+ " + key + ": " + shown.apply(key, value)));
    }
    return List.copyOf(lines);
  }

  /**
   * Removes the lines that both lists have at their start and at their end. Equal lines in the
   * middle stay, because their order matters to PostgreSQL.
   */
  private static void dropCommonEnds(List<String> one, List<String> other) {
    dropCommonStart(one, other);
    dropCommonStart(one.reversed(), other.reversed());
  }

  private static void dropCommonStart(List<String> one, List<String> other) {
    while (!one.isEmpty() && !other.isEmpty() && one.getFirst().equals(other.getFirst())) {
      one.removeFirst();
      other.removeFirst();
    }
  }

  private static boolean writesFullPages(ClusterConfiguration configuration) {
    return configuration
        .postgres()
        .parameters()
        .getOrDefault("full_page_writes", "on")
        .matches("(?i)on|1|[ty].*");
  }

  private static boolean allowsMore(LossPolicy from, LossPolicy to) {
    return to.allowsLoss()
        && (isRaised(from.maxDataLoss(), to.maxDataLoss())
            || isRaised(from.maxLagLastSeen(), to.maxLagLastSeen().or(to::maxDataLoss)));
  }

  private static boolean isRaised(Optional<Long> from, Optional<Long> to) {
    return to.orElse(Long.MAX_VALUE) > from.orElse(Long.MAX_VALUE);
  }

  /** What an operator must confirm, in a cluster of so many standbys. */
  public List<String> listWarnings(int standbys) {
    List<String> warnings = listDurabilityRisks(standbys);
    if (Stream.of(ServerRole.values()).anyMatch(this::removesLines)) {
      warnings.add("this removes lines of hba or ident: clients that need them cannot log in");
    }
    return List.copyOf(warnings);
  }

  private boolean removesLines(ServerRole role) {
    PostgresConfiguration from = before.postgres().resolveFor(role);
    PostgresConfiguration to = after.postgres().resolveFor(role);
    return !to.hba().containsAll(from.hba()) || !to.ident().containsAll(from.ident());
  }

  /** Returns the command that restores the earlier durability; empty if it is not weakened. */
  public Optional<String> findUndoCommand(String cluster, int standbys) {
    if (listDurabilityRisks(standbys).isEmpty()) {
      return Optional.empty();
    }
    ConfigurationDocument from = new ConfigurationDocument(before);
    ConfigurationDocument to = new ConfigurationDocument(after);
    ConfigurationDocument defaults = new ConfigurationDocument(ClusterConfiguration.DEFAULT);
    List<String> keys =
        DURABILITY_KEYS.stream().filter(key -> !from.get(key).equals(to.get(key))).toList();
    if (keys.stream().allMatch(key -> from.get(key).equals(defaults.get(key)))) {
      return Optional.of("primacy config unset " + cluster + " " + String.join(" ", keys));
    }
    // All keys are set in one command, because some are only valid together. Only full_page_writes
    // can be absent from the old configuration, and its default is "on".
    return Optional.of(
        keys.stream()
            .map(key -> key + "=" + (from.get(key).isEmpty() ? "on" : from.getText(key)))
            .collect(Collectors.joining(" ", "primacy config set " + cluster + " ", "")));
  }

  private List<String> listDurabilityRisks(int standbys) {
    Policy from = before.policy();
    Policy to = after.policy();
    List<String> warnings = new ArrayList<>();
    if (to.synchronousStandbys() < from.synchronousStandbys()) {
      warnings.add(
          to.synchronousStandbys() == 0
              ? "this weakens durability: commits wait for no standby, and a failover may lose "
                  + to.lossInForce().describe()
              : "this weakens durability: fewer standbys hold each commit when it is acknowledged");
    }
    if (from.otherZone() && !to.otherZone()) {
      warnings.add(
          "this weakens durability: commits no longer wait for another zone, so they can be lost with the primary's zone");
    }
    Optional<Duration> earlier = from.fallbackInForce().computeDelayFor(standbys);
    to.fallbackInForce()
        .computeDelayFor(standbys)
        .filter(wait ->
            to.synchronousStandbys() > 0
                && earlier.map(old -> wait.compareTo(old) < 0).orElse(true))
        .ifPresent(wait ->
            warnings.add(
                "this weakens durability: from now on, commits stop waiting for missing standbys after %s; new commits may then be only on the primary, and are lost with it"
                    .formatted(Units.formatTime(wait))));
    boolean becomesAsync = to.synchronousStandbys() == 0 && from.synchronousStandbys() > 0;
    if (!becomesAsync && allowsMore(from.lossInForce(), to.lossInForce())) {
      warnings.add(
          "this weakens durability: while commits wait for no standby, a failover may lose "
              + to.lossInForce().describe());
    }
    if (to.lease().isPresent() && to.loss().fence().compareTo(from.loss().fence()) < 0) {
      warnings.add(
          "this weakens durability: with a weaker fence, a replaced primary is more likely to acknowledge commits that are then lost");
    }
    if (writesFullPages(before) && !writesFullPages(after)) {
      warnings.add(
          "this weakens durability: without full_page_writes, a crash can damage data, unless the file systems of all nodes never tear a page");
    }
    return warnings;
  }
}
