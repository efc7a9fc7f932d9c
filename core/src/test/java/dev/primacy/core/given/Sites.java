package dev.primacy.core.given;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Builds standby clusters, and what their agents find at the other site. */
public final class Sites {
  public static final List<String> HOSTS = List.of("x", "y");

  private Sites() {}

  /** A cluster with the primary a and the standbys b and c, which knows the other site. */
  public static ClusterBuilder aWritableSite() {
    return ClusterBuilder.aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .apply(
            new ReplicatedCommand.ChangeConfiguration(
                Policy.QUORUM,
                PostgresConfiguration.NONE.withSource(new SourceSettings(HOSTS, false, "slot"))));
  }

  /** A standby cluster with the leader a. All three nodes are at 1:100. */
  public static ClusterBuilder aStandbyCluster() {
    return aWritableSite()
        .apply(new ReplicatedCommand.FollowSource(List.of()))
        .apply(new ReplicatedCommand.ChooseStandbyLeader(Texts.node("a"), FactsBuilder.SYSTEM_ID))
        .candidate("a", "1:100")
        .promised("b c");
  }

  /** A site whose primary a has stopped cleanly at 1:100, for a move. */
  public static ClusterBuilder aStoppedSite() {
    return aWritableSite()
        .apply(
            new ReplicatedCommand.PrepareSwitchover(
                new Switchover(
                    Texts.node("a"), Texts.node("a"), "an operator", OptionalLong.of(7))))
        .apply(new ReplicatedCommand.StopPrimary(new Epoch(2)))
        .promised("a")
        .sees("a", new ObservedServer.Down(false, Optional.of(Texts.at("1:100"))));
  }

  /** Lets all agents find these servers: see {@link #parseSource}. */
  public static ClusterBuilder withSource(ClusterBuilder site, String servers) {
    site.state()
        .nodes()
        .ids()
        .forEach(id -> site.facts(id.name(), facts -> facts.source(parseSource(servers))));
    return site;
  }

  /** Parses {@code "x primary 1:90 2; y standby 1"}. Each server's WAL ends at 200. */
  public static ObservedSource parseSource(String servers) {
    return new ObservedSource(
        Stream.of(servers.split("; ", -1))
            .filter(text -> !text.equals("nobody") && !text.endsWith(" starting"))
            .map(text -> text.split(" ", 3))
            .map(words ->
                new ObservedSource.Server(
                    words[0],
                    !words[1].equals("standby"),
                    words[1].equals("foreign") ? 1 : FactsBuilder.SYSTEM_ID,
                    Texts.lineage(words[2]),
                    Texts.lsn(200),
                    words[1].equals("wildcard")))
            .toList(),
        List.of(),
        HOSTS.stream().filter(host -> servers.contains(host + " starting")).toList());
  }
}
