package dev.primacy.cli.patroni;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Replaces Patroni's keys for one role, such as {@code pg_hba_primary}, by the plain keys. Primacy
 * has the same settings in every role, so the import ends if access or durability depend on it.
 */
final class RoleSettings {

  private static final String PARAMETERS = "postgresql.parameters";
  private static final List<String> ALL_ROLES = List.of("primary", "replica", "standby_leader");
  private static final String IGNORED =
      ClusterImport.SET_BY_PATRONI + "|" + ClusterImport.ONLY_SHARED;
  private static final String ONLY_ON_PRIMARY = "synchronous_(commit|standby_names)";
  private static final String DURABILITY =
      "fsync|full_page_writes|wal_(sync_method|writer_.*)|data_sync_retry|zero_damaged_pages|(archive|restore|recovery|ignore)_.*|sync(hronized_standby|_replication)_slots";
  // Nothing is known about the parameters of most extensions, which have a dot in their names.
  private static final String ACCESS =
      "ssl.*|(hba|ident|hosts)_file|(password|scram|md5|krb|gss|oauth|authentication|unix_socket|allow)_.*|default_transaction_read_only|row_security|lo_compat_privileges|db_user_namespace|search_path|.*_preload_libraries|(?!auto_explain\\.|pg_stat_statements\\.).*\\..*";

  /** What one role gets, and where that is written. No items mean that nothing is set. */
  private record Value(PatroniFile file, String key, List<String> items) {}

  private final PatroniFile local;
  private final PatroniFile shared;
  private final Remarks remarks;
  private final List<String> roles;

  RoleSettings(PatroniFile local, PatroniFile shared, Remarks remarks) {
    this.local = local;
    this.shared = shared;
    this.remarks = remarks;
    this.roles = shared.isStandbyCluster() ? ALL_ROLES : ALL_ROLES.subList(0, 2);
  }

  void mergeIntoPlainKeys() {
    List.of("postgresql.pg_hba", "postgresql.pg_ident", "postgresql.pg_hosts")
        .forEach(this::mergeLines);
    mergeParameters();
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
    if (!areEqual(values)) {
      throw PatroniFile.buildFailure(
          "%s differ, but Primacy has the same lines in every role, and one list could widen access. Choose the lines that may hold on every node, and give them to Patroni as %s, without a key for any role. Then import again"
              .formatted(joinKeys(values, " and "), plain));
    }
    replace(plain, values);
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
    } else if (name.matches(DURABILITY + "|" + ACCESS)) {
      throw PatroniFile.buildFailure(
          "%s may make durability or access depend on the role, but Primacy has the same parameters in every role. Choose the value that may hold on every node, and give it to Patroni only as %s. Then import again"
              .formatted(keys, plain));
    } else {
      remarks.addUnsupported(
          keys,
          "Primacy has the same parameters in every role. Write one value into parameters; if there is none, each server keeps its present value, also when its role changes");
    }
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
