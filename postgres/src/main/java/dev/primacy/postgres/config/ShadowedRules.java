package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_EFFECT;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.document.ClientRule;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds configured rules that no login reaches, because earlier lines of {@code pg_hba.conf} decide
 * all their logins in another way. It names no rule for which that depends on host names, the
 * members of a role, or other files.
 */
public final class ShadowedRules {

  private static final int MAX_FINDINGS = 10;
  private static final String ALL = "all";
  private static final String LOCAL = "local";

  private ShadowedRules() {}

  /**
   * One line of the file.
   *
   * @param network for a range of addresses, its family and its bits, so that a range begins with
   *     each range that contains it
   * @param outcome the method and its options
   */
  private record Rule(
      String line,
      String type,
      List<String> databases,
      List<String> users,
      String network,
      String outcome) {

    static Stream<Rule> parse(String line) {
      ClientRule rule = ClientRule.of(line.replaceFirst("(^|\\s)#.*", ""));
      List<String> words = rule.words();
      if (words.isEmpty() || words.size() <= rule.methodIndex()) {
        return Stream.of();
      }
      // The method md5 uses SCRAM for each role that has such a password.
      String outcome =
          String.join(" ", words.subList(rule.methodIndex(), words.size()))
              .replaceFirst("^md5", "scram-sha-256");
      String network = parseNetwork(String.join("/", words.subList(3, rule.methodIndex())));
      return Stream.of(
          new Rule(
              line,
              words.getFirst(),
              parseNames(words.get(1)),
              parseNames(words.get(2)),
              network,
              outcome));
    }

    boolean matches(String transport, String database, String user) {
      // "all" does not stand for physical replication, which a file of names may mention.
      boolean isOrdinary = !database.equals("replication") && !database.startsWith("@");
      return (type.equals(transport) || (type.equals("host") && !transport.equals(LOCAL)))
          && (databases.contains(database) || (isOrdinary && databases.contains(ALL)))
          && (users.contains(user) || users.contains(ALL));
    }
  }

  /** Reviews the file as it is, or will be, with this configuration. */
  public static List<ServerFinding> review(LocalServerSettings config) throws IOException {
    String file = ClientRulesFile.buildFile(config, DurableFiles.read(config.hbaFile()).orElse(""));
    return find(file.lines().toList(), Set.copyOf(config.hba()));
  }

  static List<ServerFinding> find(List<String> lines, Set<String> configured) {
    List<Rule> rules = lines.stream().flatMap(Rule::parse).toList();
    List<ServerFinding> findings = new ArrayList<>();
    for (int at = 0; at < rules.size() && findings.size() < MAX_FINDINGS; at++) {
      Rule rule = rules.get(at);
      if (configured.contains(rule.line()) && !DefaultClientRule.matches(rule.line())) {
        findShadow(rule, rules.subList(0, at))
            .ifPresent(first -> findings.add(toFinding(rule, first)));
      }
    }
    return findings;
  }

  private static Optional<Rule> findShadow(Rule rule, List<Rule> earlier) {
    List<Rule> wider =
        earlier.stream().filter(one -> rule.network().startsWith(one.network())).toList();
    List<Rule> deciding = new ArrayList<>();
    for (String transport :
        rule.type().equals("host") ? List.of("hostssl", "hostnossl") : List.of(rule.type())) {
      for (String database : rule.databases()) {
        for (String user : rule.users()) {
          Optional<Rule> first =
              wider.stream().filter(one -> one.matches(transport, database, user)).findFirst();
          if (first.isEmpty()) {
            return Optional.empty();
          }
          deciding.add(first.get());
        }
      }
    }
    // A rule that admits is harmless if Primacy admits the same logins, though only with TLS.
    boolean isRepeated =
        !rule.outcome().equals("reject")
            && deciding.stream().anyMatch(one -> one.outcome().equals(rule.outcome()));
    return deciding.stream()
        .filter(one -> !isRepeated && !one.outcome().equals(rule.outcome()))
        .findFirst();
  }

  private static ServerFinding toFinding(Rule rule, Rule first) {
    String shown = ClientRulesFile.stripOptions(rule.line());
    return ServerFinding.newBuilder()
        .setKind(SERVER_FINDING_KIND_NO_EFFECT)
        .setWarning(true)
        .setName(shown)
        .setCause(
            "the rule '%s' has no effect, because '%s' comes first in pg_hba.conf"
                .formatted(shown, ClientRulesFile.stripOptions(first.line())))
        .setRemedy(
            "remove the rule from hba, or move it before the other one; Primacy's own rules and those in a host's primacy.yaml always come first")
        .build();
  }

  /** Quotes matter only around a keyword or a special character. */
  private static List<String> parseNames(String field) {
    String plain = field.replaceAll("\"(?!(?:all|replication|same\\w+)\")(\\w[\\w.-]*)\"", "$1");
    return plain.contains("\"") ? List.of(plain) : List.of(plain.split(",", -1));
  }

  private static String parseNetwork(String address) {
    String[] parts = address.split("/", 2);
    try {
      String bits = toBits(parts[0]);
      String mask = parts.length == 2 ? parts[1] : "";
      int length =
          mask.matches("\\d+") ? Integer.parseInt(mask) : (toBits(mask) + "0").indexOf('0');
      return bits.length() + ":" + bits.substring(0, Math.min(length, bits.length()));
    } catch (IllegalArgumentException e) {
      return address.equals(ALL) || address.isEmpty() ? "" : "'" + address + "'";
    }
  }

  private static String toBits(String literal) {
    byte[] bytes = InetAddress.ofLiteral(literal).getAddress();
    return new BigInteger(1, bytes).setBit(bytes.length * 8).toString(2).substring(1);
  }
}
