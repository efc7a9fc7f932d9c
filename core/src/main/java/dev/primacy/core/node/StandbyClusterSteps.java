package dev.primacy.core.node;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.ObservedSource.Server;
import dev.primacy.core.wal.Lineage;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Decides the next step of a node in a standby cluster. */
final class StandbyClusterSteps {
  private static final Duration SILENCE_THRESHOLD = Duration.ofSeconds(10);

  private StandbyClusterSteps() {}

  static NodeControllerResult followSource(Goal.FollowSource goal, StepContext context) {
    ObservedSource source =
        context.facts().source().orElse(new ObservedSource(List.of(), List.of()));
    if (!(context.server() instanceof Standby standby)) {
      return awaitStandby(
          context,
          upstream ->
              isOfSource(goal, upstream)
                  && source.findOnlyPrimary().stream()
                      .allMatch(primary -> isAt(primary, upstream)));
    }
    Predicate<Server> isUsable =
        server ->
            server.isUsableFor(context.facts().systemId()) && server.findFork(standby).isEmpty();
    Optional<Server> chosen = chooseServer(source, standby, isUsable);
    if (chosen.isPresent()) {
      return follow(
          Upstream.forSource(chosen.get().address()),
          chosen.get().lineage().withIdsOf(standby.lineage()),
          standby,
          context);
    }
    // The agent searches diverged WAL for commits only when its end is certain.
    boolean hasDiverged =
        source
            .findOnlyPrimary()
            .filter(primary -> primary.isUsableFor(context.facts().systemId()))
            .flatMap(primary -> primary.findFork(standby))
            .isPresent();
    if (hasDiverged && (!standby.receiving() || standby.lacksWal())) {
      return StandbySteps.ensureDetached(context);
    }
    // Detaching also ends a WAL receiver that waits for a lost host.
    if (source.archive() == ObservedSource.Archive.NEWER_WAL && !hearsUpstream(standby)) {
      return follow(Upstream.ARCHIVE, standby.lineage(), standby, context);
    }
    // A host that has not answered the agent may still send WAL.
    boolean staysAttached =
        standby
            .upstream()
            .filter(upstream -> isOfSource(goal, upstream))
            .filter(upstream ->
                source.servers().stream()
                    .filter(server -> isAt(server, upstream))
                    .allMatch(isUsable))
            .isPresent();
    if (staysAttached) {
      return new Rest(Why.AS_ORDERED);
    }
    return goal.archive()
        ? follow(Upstream.ARCHIVE, standby.lineage(), standby, context)
        : StandbySteps.ensureDetached(context);
  }

  /**
   * Whether the standby has recently heard from its upstream. A saturated link can still carry WAL
   * while the agent's own queries to the source time out.
   */
  private static boolean hearsUpstream(Standby standby) {
    return standby.receiving()
        && standby.heardMillisAgo().filter(ago -> ago < SILENCE_THRESHOLD.toMillis()).isPresent();
  }

  /**
   * Chooses the source's primary. If the source has none, as after a handover or in a disaster, one
   * of its standbys may have the last WAL.
   */
  private static Optional<Server> chooseServer(
      ObservedSource source, Standby standby, Predicate<Server> isUsable) {
    if (!source.listPrimaries().isEmpty()) {
      return source.findOnlyPrimary().filter(isUsable);
    }
    return source.servers().stream()
        .filter(isUsable)
        .filter(server -> server.end().isAfter(standby.end().lsn()))
        .max(
            Comparator.comparing((Server server) ->
                    standby.upstream().filter(upstream -> isAt(server, upstream)).isPresent())
                .thenComparing(Server::end));
  }

  private static boolean isAt(Server server, Upstream upstream) {
    return upstream.address().equals(server.address());
  }

  private static boolean isOfSource(Goal.FollowSource goal, Upstream upstream) {
    return upstream.isSource()
        ? goal.hosts().contains(upstream.address())
        : goal.archive() && upstream.equals(Upstream.ARCHIVE);
  }

  static NodeControllerResult followLeader(Goal.FollowStandbyLeader goal, StepContext context) {
    Upstream wanted = Upstream.forStandbyLeader(goal.address(), context.node());
    if (!(context.server() instanceof Standby standby)) {
      return awaitStandby(context, wanted::equals);
    }
    Lineage lineage = goal.lineage().withIdsOf(standby.lineage());
    // The stream may bring a new timeline before the next order does.
    boolean isGoalOld =
        standby.upstream().equals(Optional.of(wanted))
            && standby.lineage().hasReachedTimeline(standby.end(), lineage.current());
    return lineage.contains(standby.end()) || isGoalOld
        ? follow(wanted, lineage, standby, context)
        : StandbySteps.ensureDetached(context);
  }

  static NodeControllerResult openDrill(Goal.Drill goal, StepContext context) {
    if (context.server().equals(ObservedServer.Unresponsive.servingDrill())) {
      return new Rest(Why.AS_ORDERED);
    }
    if (!context.hasData()) {
      return new Rest(Why.NO_DATA);
    }
    return context.proven()
        ? new Do(new LocalEffect.OpenDrill(goal.order(), goal.port()))
        : new Rest(Why.LEADER_UNPROVEN);
  }

  /**
   * Starts the server, unless it already follows a wanted upstream and only needs more WAL before
   * it accepts connections.
   */
  private static NodeControllerResult awaitStandby(
      StepContext context, Predicate<Upstream> isWanted) {
    return context.server() instanceof ObservedServer.Unresponsive closed
            && closed.following().filter(isWanted).isPresent()
        ? new Rest(Why.NO_ANSWER)
        : StandbySteps.ensureDetached(context);
  }

  private static NodeControllerResult follow(
      Upstream wanted, Lineage lineage, Standby standby, StepContext context) {
    // An adopted server may name the right upstream, with the files and settings of its operator.
    boolean isToBeRenewed =
        context.proven() && context.attachedIncarnation() != context.facts().incarnation();
    if (standby.upstream().equals(Optional.of(wanted)) && !isToBeRenewed) {
      return new Rest(Why.AS_ORDERED);
    }
    if (!standby.isDetached() || !standby.settled()) {
      return StandbySteps.ensureDetached(context);
    }
    return context.proven()
        ? new Do(new LocalEffect.Attach(wanted, context.facts().token().orElse(0), lineage))
        : new Rest(Why.LEADER_UNPROVEN);
  }
}
