package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CandidateRankingTest {
  /** Each candidate is written as {@code name:end[:trait]…}, with positions in megabytes. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          among equal nodes, more WAL wins           | b:90 c:95                        | c CHOSEN, b BEHIND
          the name breaks a tie                      | c:90 b:90                        | b CHOSEN, c EQUAL
          then the shorter replay                    | b:90:backlog=9 c:90:backlog=8    | c CHOSEN, b MORE_TO_REPLAY
          a tag counts for more than WAL             | b:91 c:90:prefer                 | c CHOSEN, b EQUAL
          also against a node                        | b:91:prefer_not c:90             | c CHOSEN, b EQUAL
          must_not blocks no other node              | b:91:must_not c:90               | c CHOSEN, b EXCLUDED
          and holds even for the only one            | b:90:must_not                    | nobody
          a tag counts for more than a short replay  | b:90:prefer:backlog=9 c:90       | b CHOSEN, c EQUAL
          but not than a long one                    | b:90:prefer:backlog=70 c:90      | c CHOSEN, b MORE_TO_REPLAY
          WAL to fetch must be replayed too          | b:20:prefer c:90                 | c CHOSEN, b BEHIND
          slots count for more than both             | b:90:prefer c:20:slot            | c CHOSEN, b FEWER_SLOTS
          unless fetching would take long            | b:2000 c:20:slot                 | b CHOSEN, c BEHIND
          writes count for more than slots           | b:90:slot c:90:no_ack            | c CHOSEN, b EQUAL
          a delayed standby is the last resort       | b:91:delayed:no_ack c:90         | c CHOSEN, b DELAYED
          a refused certificate outweighs a slot     | b:90:slot c:90:refuses_b         | c CHOSEN, b CERTIFICATE_REFUSED
          but no WAL can be fetched from that node   | b:91 c:90:refuses_b              | b CHOSEN, c BEHIND
          it is tried if there is no other way       | b:91:must_not c:90:refuses_b     | c CHOSEN, b EXCLUDED
          one standby that accepts it is enough      | b:90 c:90:refuses_b d:90         | b CHOSEN, c EQUAL, d EQUAL
          a fit node outweighs a tag and a slot      | b:90:prefer:slot:has=disk_full c:90 | c CHOSEN, b LESS_FIT
          and any amount of WAL                      | b:2000:has=collation_mismatch c:20 | c CHOSEN, b LESS_FIT
          a missing library outweighs a tag          | b:91:prefer:has=missing_software c:90 | c CHOSEN, b LESS_FIT
          wrong results are worse than errors        | b:90:has=collation_mismatch c:90:has=missing_software | c CHOSEN, b LESS_FIT
          a minor defect outweighs WAL               | b:91:has=disk_low c:90 | c CHOSEN, b LESS_FIT
          but not a tag                              | b:90:prefer:has=disk_low c:90 | b CHOSEN, c EQUAL
          an unfit node is the last resort           | b:90:has=collation_mismatch | b CHOSEN
          """)
  void ranksByHowWellANodeWouldServe(String why, String candidates, String expected) {
    ClusterBuilder cluster = aCluster().withPrimary("a");
    Texts.words(candidates).forEach(text -> add(cluster, List.of(text.split(":"))));
    List<FailoverCandidate> all = FailoverCandidate.listPotential(cluster.view());

    assertThat(rank(cluster, all)).as(why).isEqualTo(expected);
    assertThat(rank(cluster, all.reversed())).as("in any order").isEqualTo(expected);
  }

  private static String rank(ClusterBuilder cluster, List<FailoverCandidate> candidates) {
    CandidateRanking ranking = new CandidateRanking(cluster.view(), candidates, Optional.empty());
    return ranking
        .findBest()
        .map(best ->
            ranking.explain(best).stream()
                .map(r -> r.node() + " " + r.standing())
                .collect(Collectors.joining(", ")))
        .orElse("nobody");
  }

  private static void add(ClusterBuilder cluster, List<String> parts) {
    String name = parts.getFirst();
    long end = Long.parseLong(parts.get(1)) << 20;
    StandbyBuilder server = aStandby().at("1:" + end);
    cluster.withNode(name, server.build()).grantSyncStandby(name);
    for (String trait : parts.subList(2, parts.size())) {
      switch (trait.replaceFirst("=.*", "")) {
        case "backlog" ->
            server.replayed(end - (Long.parseLong(trait.replaceFirst(".*=", "")) << 20));
        case "has" -> cluster.facts(name, f -> f.defects(trait.replace("has=", "")));
        case "delayed" -> server.delayed();
        case "slot" -> cluster.facts(name, f -> f.failoverSlots("changes"));
        case "refuses_b" -> cluster.facts(name, f -> f.refusedServers("b"));
        case "no_ack" -> cluster.neverAcknowledges(name);
        default ->
            cluster.promotion(name, PromotionPriority.valueOf(trait.toUpperCase(Locale.ROOT)));
      }
    }
    cluster.sees(name, server.build());
  }
}
