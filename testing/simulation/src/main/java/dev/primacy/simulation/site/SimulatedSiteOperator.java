package dev.primacy.simulation.site;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.StandbyCluster;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.Position;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.outage.ExcuseFinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Sends the single requests of the {@code site} commands in any order, to either site. So a move is
 * interrupted, repeated and crossed by another one, and old handovers arrive again.
 */
final class SimulatedSiteOperator {
  private final List<World> sites;
  private final SiteInvariants invariants;
  private final SeededRandom random;
  private final boolean declaresDisasters;
  private final List<Handover> handovers = new ArrayList<>();

  SimulatedSiteOperator(List<World> sites, SiteInvariants invariants) {
    this.sites = sites;
    this.invariants = invariants;
    this.random = sites.getFirst().random();
    this.declaresDisasters = random.chance(0.4);
  }

  void actAtRandom() {
    World site = random.oneOf(sites);
    if (random.chance(0.15)) {
      beginMove(site, random.mostly(10_000, 1_000_000));
    } else if (random.chance(0.5)) {
      carryHandover(site);
    } else if (!handovers.isEmpty() && random.chance(0.5)) {
      request(site, check -> check.checkTakeover(random.oneOf(handovers)));
    } else if (invariants.isSplit() && random.chance(0.3)) {
      follow(site);
    } else if (declaresDisasters && !invariants.isSplit() && random.chance(0.15)) {
      promote(site, random.chance(0.5));
    } else if (isHeld(site) && random.chance(0.3)) {
      promote(site, true);
    }
  }

  /** Takes the next step towards one writable site that the other follows. */
  void repair() {
    World site = random.oneOf(sites);
    new SimulatedOperator(site).reinitWaitingNodes();
    carryHandover(site);
    if (sites.stream()
        .allMatch(each -> each.raft().state().isStandbyCluster() && !canMoveEnd(each))) {
      promote(site, true);
    } else if (isHeld(site) && otherOf(site).raft().state().isStandbyCluster()) {
      promote(site, true);
    } else if (site.raft().state().isStandbyCluster() ? needsConsent(site) : invariants.isSplit()) {
      follow(site);
    }
  }

  /** Skips most checks, on which safety must not depend. The request arrives after the delay. */
  void beginMove(World from, long delay) {
    if (!invariants.isSplit()
        && otherOf(from).raft().state().operation() instanceof Operation.Following successor) {
      from.clock()
          .after(
              delay,
              () ->
                  from.raft()
                      .state()
                      .primary()
                      .filter(_ -> !invariants.isSplit())
                      .ifPresent(primary ->
                          new SimulatedOperator(from)
                              .inject(
                                  new ReplicatedCommand.PrepareSwitchover(
                                      new Switchover(
                                          primary,
                                          primary,
                                          "an operator",
                                          OptionalLong.of(successor.id()))))));
    }
  }

  void carryHandover(World from) {
    findPreflight(from)
        .flatMap(SitePreflight::findHandover)
        .ifPresent(handover -> {
          if (!handovers.contains(handover)) {
            handovers.add(handover);
          }
          request(otherOf(from), check -> check.checkTakeover(handover));
        });
  }

  /**
   * Whether the site has a valid handover, whose WAL still exists and fits a node of the successor.
   */
  private static boolean canMoveEnd(World from) {
    if (!(from.raft().state().operation() instanceof Operation.Following own
        && otherOf(from).raft().state().operation() instanceof Operation.Following successor)) {
      return false;
    }
    return own.handover()
        .filter(handover -> handover.successor() == successor.id())
        .filter(
            handover -> !hasLaterBranch(from, handover) && !hasLaterBranch(otherOf(from), handover))
        .filter(handover ->
            new ExcuseFinder(from)
                .hasHolderOf(new Position(handover.lineage().current(), handover.end())))
        .filter(handover ->
            new ExcuseFinder(otherOf(from))
                .listWalEnds()
                .anyMatch(wal -> handover.lineage().contains(wal.position())))
        .isPresent();
  }

  /**
   * A node that was promoted by hand looks like the newest history. Only a primary corrects that.
   */
  private static boolean hasLaterBranch(World site, Handover handover) {
    return new ExcuseFinder(site)
        .listWalEnds()
        .anyMatch(wal -> wal.timeline().compareTo(handover.lineage().current()) > 0);
  }

  private static boolean isHeld(World site) {
    return site.leaderView().map(OtherSite::new).filter(OtherSite::preventsWrites).isPresent();
  }

  private static boolean needsConsent(World site) {
    return site.leaderView()
        .flatMap(StandbyCluster::of)
        .filter(cluster ->
            cluster.listStandbys().stream()
                .anyMatch(id -> cluster.findFork(id).isPresent() && !cluster.mayRewind(id)))
        .isPresent();
  }

  /** The operator is the fence, and so ends every command that still carries a handover. */
  void promote(World site, boolean force) {
    handovers.clear();
    request(site, check -> check.checkPromotion(force));
  }

  private static void follow(World site) {
    if (otherOf(site).raft().state().operation() instanceof Operation.Steady) {
      request(site, SitePreflight::checkFollowing);
    }
  }

  private static void request(World site, Function<SitePreflight, SitePreflight.Result> handler) {
    if (findPreflight(site).map(handler).orElse(null)
        instanceof SitePreflight.Result.Passed(var command)) {
      new SimulatedOperator(site).inject(command);
    }
  }

  private static Optional<SitePreflight> findPreflight(World site) {
    return site.leaderView().map(SitePreflight::new);
  }

  private static World otherOf(World site) {
    return site.otherSite().orElseThrow();
  }
}
