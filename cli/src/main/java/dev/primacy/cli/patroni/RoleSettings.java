package dev.primacy.cli.patroni;

import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.document.Setting;
import dev.primacy.operatorclient.CommandFailure;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Imports Patroni's keys for one role, such as {@code pg_hba_primary}. A value that all roles get
 * replaces the plain key. The import ends if Primacy cannot keep a difference.
 */
final class RoleSettings {

  private static final String PARAMETERS = "postgresql.parameters";
  private static final List<String> ALL_ROLES = List.of("primary", "replica", "standby_leader");
  private static final String IGNORED =
      ClusterImport.SET_BY_PATRONI + "|" + ClusterImport.ONLY_SHARED;
  private static final String ONLY_ON_PRIMARY = "synchronous_(commit|standby_names)";

  /** What one role gets, and where that is written. No items mean that nothing is set. */
  private record Value(PatroniFile file, String key, List<String> items) {}

  private final PatroniFile local;
  private final PatroniFile shared;
  private final Remarks remarks;
  private final List<String> roles;
  private final Map<String, Object> byRole = new TreeMap<>();

  RoleSettings(PatroniFile local, PatroniFile shared, Remarks remarks) {
    this.local = local;
    this.shared = shared;
    this.remarks = remarks;
    this.roles = shared.isStandbyCluster() ? ALL_ROLES : ALL_ROLES.subList(0, 2);
  }

  /** Returns the keys for the cluster's document, and leaves only plain keys in Patroni's files. */
  Map<String, Object> extract() {
    List.of("postgresql.pg_hba", "postgresql.pg_ident", "postgresql.pg_hosts")
        .forEach(this::mergeLines);
    mergeParameters();
    return byRole;
  }

  /** A role's list replaces the plain one, even if only the plain one is in the host's file. */
  private void mergeLines(String plain) {
    if (roles.stream().noneMatch(role -> isMentioned(plain + "_" + role))) {
      return;
    }
    List<Value> values =
        roles.stream()
            .map(role -> isMentioned(plain + "_" + role) ? plain + "_" + role : plain)
            .map(this::consumeLines)
            .toList();
    if (areEqual(values)) {
      replace(plain, values);
      return;
    }
    String ours = plain.substring(plain.indexOf('_') + 1);
    // Without lines, or with another file, Patroni leaves the rules to the operator.
    String ownFile = PARAMETERS + "." + ours + "_file";
    if (values.stream().anyMatch(one -> one.items().isEmpty())
        || local.has(ownFile)
        || shared.has(ownFile)) {
      throw buildRefusal(
          joinKeys(values, ", "), "Patroni does not write the file in every role", plain);
    }
    requireImportable(values, _ -> ours, plain);
    for (ServerRole role : ServerRole.values()) {
      byRole.put(role.qualify(ours), getItems(values, role));
    }
    Stream.of(local, shared).forEach(file -> file.remove(plain));
  }

  private void requireImportable(
      List<Value> values, Function<ServerRole, String> ourKey, String plain) {
    String keys = joinKeys(values, ", ");
    if (!areEqual(values.subList(1, values.size()))) {
      throw buildRefusal(keys, "a standby leader has the settings of any other standby", plain);
    }
    for (ServerRole role : ServerRole.values()) {
      List<String> items = getItems(values, role);
      if (!items.isEmpty()
          && !ClusterImport.findProblems(new Setting(ourKey.apply(role), items, "")).isEmpty()) {
        throw buildRefusal(
            keys, "it takes no such value for one role; see docs/guides/configure.md", plain);
      }
    }
    if (values.stream().anyMatch(one -> one.file().equals(local))) {
      remarks.addDifference(
          keys,
          "went from this host's file into cluster.yaml, because only that has settings by role; make sure that each host's import writes the same");
    }
  }

  private static CommandFailure buildRefusal(String keys, String why, String plain) {
    return PatroniFile.buildFailure(
        "%s differ by role, which Primacy cannot keep here: %s. Choose what may hold on every node, and give it to Patroni only as %s. Then import again"
            .formatted(keys, why, plain));
  }

  private boolean isMentioned(String key) {
    return local.mentions(key) || shared.mentions(key);
  }

  private Value consumeLines(String key) {
    var _ = shared.consumeList(key);
    PatroniFile file = local.chooseFileWithKey(shared, key);
    return new Value(file, key, ClusterImport.dropComments(file.consumeList(key)));
  }

  private void mergeParameters() {
    List<Map<String, Value>> overrides = roles.stream().map(this::consumeOverrides).toList();
    Map<String, Value> plain = readParameters(shared, PARAMETERS);
    plain.putAll(readParameters(local, PARAMETERS));
    for (String name :
        overrides.stream().flatMap(ofRole -> ofRole.keySet().stream()).distinct().toList()) {
      Value usual = plain.getOrDefault(name, new Value(shared, PARAMETERS + "." + name, List.of()));
      mergeParameter(
          name, overrides.stream().map(ofRole -> ofRole.getOrDefault(name, usual)).toList());
    }
  }

  /** The section in the host's file replaces the cluster's as a whole. */
  private Map<String, Value> consumeOverrides(String role) {
    String section = PARAMETERS + "_" + role;
    var _ = local.consumeSection(section);
    var _ = shared.consumeSection(section);
    return readParameters(local.chooseFileWithKey(shared, section), section);
  }

  private static Map<String, Value> readParameters(PatroniFile file, String section) {
    Map<String, Value> values = new TreeMap<>();
    for (String name : file.listKeysIn(section)) {
      String key = section + "." + name;
      values.put(
          name.toLowerCase(Locale.ROOT), new Value(file, key, file.peek(key).stream().toList()));
    }
    return values;
  }

  /**
   * @param values one for each role, with the primary's first
   */
  private void mergeParameter(String name, List<Value> values) {
    String plain = PARAMETERS + "." + name;
    String keys =
        joinKeys(values.stream().filter(one -> !one.key().equalsIgnoreCase(plain)).toList(), ", ");
    if (name.matches(IGNORED)) {
      remarks.addNeedless(keys, "Patroni ignores it for a single role");
    } else if (name.matches(ONLY_ON_PRIMARY)) {
      replace(plain, values.subList(0, 1));
    } else if (areEqual(values)) {
      replace(plain, values);
    } else {
      Function<ServerRole, String> ourKey =
          role -> ConfigurationKeys.getParametersPrefix(role) + name;
      requireImportable(values, ourKey, plain);
      for (ServerRole role : ServerRole.values()) {
        getItems(values, role).forEach(value -> byRole.put(ourKey.apply(role), value));
      }
      local.remove(plain); // in Primacy, a host's value would win
    }
  }

  private static List<String> getItems(List<Value> values, ServerRole role) {
    return (role == ServerRole.PRIMARY ? values.getFirst() : values.getLast()).items();
  }

  private static boolean areEqual(List<Value> values) {
    return values.stream().map(Value::items).distinct().count() == 1;
  }

  private static String joinKeys(List<Value> values, String separator) {
    return values.stream().map(Value::key).distinct().collect(Collectors.joining(separator));
  }

  /** A value that depends on the host's file stays a value of that host. */
  private void replace(String plain, List<Value> equal) {
    Optional<Value> ofHost = equal.stream().filter(one -> one.file().equals(local)).findFirst();
    Value value = ofHost.orElse(equal.getFirst());
    local.remove(plain);
    value.file().put(plain, value.items());
  }
}
