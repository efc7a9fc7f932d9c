package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.DivergedSites;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.preflight.SitePreflight.Obstacle;
import dev.primacy.core.preflight.SitePreflight.Result;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.Lsn;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.SiteDiagnostics;
import dev.primacy.manager.status.SiteStatusMapper;
import dev.primacy.os.Deadline;
import dev.primacy.wire.SiteMapper;
import dev.primacy.wire.ValueMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Handles the requests that promote a standby cluster, or make a cluster follow the other site. */
record SiteRoleHandler(
    ReplicatedClusters clusters, AgentStreams agents, ConfigurationHandler configuration) {
  // How long a promotion waits for the last WAL instead of refusing the request as too early.
  // Writes have stopped, and the command would repeat a refused request only after a second.
  private static final Duration WAL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final String OTHER_SITE_STEPS_DOWN =
      "Primacy cannot fence the other site. The other site stops its primary, and keeps its data, once its agents reach this site through their source.hosts. Until then both sites may take writes: keep applications away from it";

  SiteChangeResponse promote(PromoteSiteRequest request) {
    if (request.getDrillPort() != 0) {
      return new DrillHandler(clusters).begin(request);
    }
    ClusterView view =
        request.hasHandover()
            ? awaitLastWal(request)
            : clusters.requireManagedView(request.getCluster());
    if (!request.hasHandover() && new OtherSite(view).preventsWrites()) {
      return takeWritesBack(view, request);
    }
    if (view.state().hasHadPrimary()) {
      if (new SitePreflight(view).findSuccessor().isPresent()) {
        throw refuse(
            Reason.NOT_READY,
            "this site is just handing the writes over; to complete that, repeat: primacy site switchover");
      }
      return SiteChangeResponse.getDefaultInstance();
    }
    Result result = check(view, request);
    if (request.hasHandover() && result.equals(new Result.Refused(Obstacle.LACKS_WAL))) {
      throw refuse(Reason.TOO_EARLY, "the last WAL of the old site has not arrived yet");
    }
    ReplicatedCommand command = requirePassed(view, result);
    return request.getDryRun() ? toDryRun(describePromotion(view)) : apply(view.state(), command);
  }

  private SiteChangeResponse takeWritesBack(ClusterView view, PromoteSiteRequest request) {
    ReplicatedCommand command = requirePassed(view, check(view, request));
    List<String> lines = new ArrayList<>();
    lines.add(
        "this site would take the writes back, with its own commits, but without any that the other site has made since its promotion");
    lines.add(OTHER_SITE_STEPS_DOWN);
    lines.addAll(describeSlotLoss(view));
    return request.getDryRun() ? toDryRun(lines) : apply(view.state(), command);
  }

  private static List<String> describeSlotLoss(ClusterView view) {
    List<String> slots =
        view.state().nodes().ids().stream()
            .flatMap(id -> view.findFreshReport(id).stream())
            .flatMap(report -> report.facts().failoverSlots().stream())
            .distinct()
            .sorted()
            .toList();
    return slots.isEmpty()
        ? List.of()
        : List.of(
            "these logical slots would be dropped, and their consumers must copy their data again, because they may have seen lost commits: "
                + String.join(", ", slots));
  }

  private static Result check(ClusterView view, PromoteSiteRequest request) {
    SitePreflight preflight = new SitePreflight(view);
    return request.hasHandover()
        ? preflight.checkTakeover(SiteMapper.read(request.getHandover()))
        : preflight.checkPromotion(request.getForce());
  }

  private ClusterView awaitLastWal(PromoteSiteRequest request) {
    Deadline deadline = Deadline.after(WAL_TIMEOUT);
    while (true) {
      ClusterView view = clusters.requireManagedView(request.getCluster());
      if (deadline.hasPassed()
          || !check(view, request).equals(new Result.Refused(Obstacle.LACKS_WAL))) {
        return view;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private List<String> describePromotion(ClusterView view) {
    SitePreflight preflight = new SitePreflight(view);
    List<String> lines = new ArrayList<>();
    lines.add(
        SiteDiagnostics.describeLoss(
            new SiteStatusMapper(view, agents.details(view.state().id())).computePromotionLoss()));
    if (preflight.listSourcePrimaries().isEmpty()) {
      lines.add(OTHER_SITE_STEPS_DOWN);
    }
    if (!preflight.listSourcePrimaries().isEmpty()) {
      lines.add(
          preflight.listSourcePrimaries().getFirst().address()
              + " takes writes now, and goes on doing so, but its site makes no failover any more; for a test, use --drill instead");
    } else if (preflight.listSourceServers().findAny().isPresent()) {
      lines.add(
          "standbys of the other site still answer, so it may get a new primary at any moment");
    }
    if (!preflight.listStartingHosts().isEmpty()) {
      lines.add(
          "servers of the other site are starting or stopping, and may hold commits that this site lacks");
    }
    if (preflight.findArchiveState() != ObservedSource.Archive.NOTHING_NEWER) {
      lines.add(
          preflight.findArchiveState() == ObservedSource.Archive.NO_ANSWER
              ? "backup.restore_command fails or hangs on the standby leader, or finds no file at all, so any newer commits in the archive would be lost"
              : "this site has not read all of the archive, so any newer commits there would be lost");
    }
    if (preflight.hasOpenHandover()) {
      lines.add(
          "this site has handed the writes over, so the other site may be taking writes; if that move was only interrupted, repeat instead: primacy site switchover");
    }
    view.state()
        .drill()
        .ifPresent(drill ->
            lines.add(
                "the drill ends: %s discards all that was written in it, and becomes a standby"
                    .formatted(drill.node())));
    preflight
        .findNextPrimary()
        .flatMap(view.fitness()::describeIfUnfit)
        .ifPresent(words -> lines.add("the next primary " + words));
    lines.addAll(describeSlotLoss(view));
    new SiteDiagnostics(view)
        .findMissingSettings(agents.details(view.state().id()))
        .forEach(missing -> lines.add(missing.getMessage()));
    if (!preflight.hasStandbysToCommit(_ -> true)) {
      lines.add(
          "too few standbys run here, so commits will wait; start one, or first lower synchronous.standbys, which leaves fewer copies of each commit");
    }
    return lines;
  }

  SiteChangeResponse follow(FollowSiteRequest request) {
    if (request.getEndDrill()) {
      return new DrillHandler(clusters).end(request);
    }
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    ReplicatedClusters.requireNoPause(state);
    if (state.source().hosts().isEmpty()) {
      return nameSource(view, request);
    }
    SitePreflight preflight = new SitePreflight(view);
    Result result = preflight.checkFollowing();
    if (result.equals(new Result.Refused(Obstacle.SOURCE_REFUSES))) {
      throw refuse(Reason.NOT_READY, describeSource(view));
    }
    ReplicatedCommand command = requirePassed(view, result);
    ObservedSource.Server source = preflight.listSourcePrimaries().getFirst();
    if (source.countsAnyStandby()) {
      throw refuse(Reason.NOT_READY, describeSource(view));
    }
    if (request.hasLineage()
        && request.getLineage().getCurrent().getNumber() != source.lineage().current().number()) {
      throw refuse(
          Reason.NOT_READY,
          "source.hosts leads to %s, which is not on the timeline of the site that --source names; correct one of them"
              .formatted(source.address()));
    }
    DivergedSites sites = new DivergedSites(view, source.lineage(), source.end());
    requireRightSite(sites, request);
    if (state.operation() instanceof Operation.Following following
        && command.equals(new ReplicatedCommand.FollowSource(following.acceptedForks()))) {
      return SiteChangeResponse.getDefaultInstance();
    }
    return request.getDryRun() ? toDryRun(describeFollowing(sites)) : apply(state, command);
  }

  /**
   * Sets {@code source.hosts}, and then has the request handled again from the start. A dry run
   * instead answers from what the other site's managers have reported.
   */
  private SiteChangeResponse nameSource(ClusterView view, FollowSiteRequest request) {
    if (request.getSourceHostsCount() == 0 || !request.hasLineage()) {
      throw refuse(
          Reason.NOT_READY,
          "source.hosts is not set; set it, or give the client file of the writable site: --source FILE");
    }
    DivergedSites sites =
        new DivergedSites(
            view, ValueMapper.read(request.getLineage()), new Lsn(request.getSourceEnd()));
    requireRightSite(sites, request);
    configuration.setSourceHosts(
        request.getCluster(), request.getSourceHostsList(), request.getDryRun());
    if (!request.getDryRun()) {
      throw new ReplicatedClusters.ChangedMeanwhileException();
    }
    return toDryRun(describeFollowing(sites));
  }

  private static void requireRightSite(DivergedSites sites, FollowSiteRequest request) {
    ClusterView view = sites.view();
    if (!view.state().hasHadPrimary()) {
      return;
    }
    if (new SitePreflight(view).findOwnFork(sites.source()).isEmpty()) {
      throw refuse(
          Reason.NOT_READY,
          "the source writes on this site's own timeline, so it is this site itself, or a copy that was never promoted; name the other site");
    }
    Optional<String> doubt = describeDoubt(sites);
    if (doubt.isPresent() && !request.getForce() && !request.getDryRun()) {
      throw refuse(Reason.NOT_READY, doubt.get());
    }
  }

  private static Optional<String> describeDoubt(DivergedSites sites) {
    return sites
        .findDoubt()
        .map(doubt ->
            switch (doubt) {
                  case KEPT_RUNNING ->
                      "this site went on taking writes after the other one was promoted";
                  case REPLACED_SOURCE -> "this site was promoted to replace the other one";
                  case WROTE_MORE ->
                      "this site has written more than the other one since its promotion";
                }
                + ", so it may hold your applications' commits; discarding them needs --force");
  }

  private static List<String> describeFollowing(DivergedSites sites) {
    ClusterView view = sites.view();
    List<String> lines = new ArrayList<>();
    view.state()
        .primary()
        .ifPresent(node ->
            lines.add(
                "the primary %s would be stopped, and this site would take no more writes"
                    .formatted(node)));
    view.state()
        .nodes()
        .ids()
        .forEach(id ->
            lines.add(
                id
                    + " would discard "
                    + sites
                        .findLoss(id)
                        .map(wal ->
                            "%s of WAL, after %s"
                                .formatted(Amounts.formatBytes(wal.bytes()), wal.fork().lsn()))
                        .orElse("an unknown amount of WAL, because the node does not answer")));
    lines.add(
        "the commits in that WAL would be lost; each node keeps its files in *.primacy-quarantine, beside its data directory");
    lines.add(
        "the other site loses nothing; if you kept this site instead, the other would discard %s of WAL"
            .formatted(
                sites
                    .findLargestLoss()
                    .map(wal -> Amounts.formatBytes(wal.otherBytes()))
                    .orElse("an unknown amount")));
    describeDoubt(sites).ifPresent(lines::add);
    return lines;
  }

  private static SiteChangeResponse toDryRun(List<String> consequences) {
    return SiteChangeResponse.newBuilder()
        .setChanged(true)
        .addAllConsequences(consequences)
        .build();
  }

  private SiteChangeResponse apply(ClusterState state, ReplicatedCommand command) {
    clusters.applyCommand(state, command);
    clusters.awaitNewerThan(state);
    return SiteChangeResponse.newBuilder().setChanged(true).build();
  }

  private static ReplicatedCommand requirePassed(ClusterView view, Result result) {
    return switch (result) {
      case Result.Passed(var command) -> command;
      case Result.Refused(var obstacle) -> throw explain(view, obstacle);
    };
  }

  private static RuntimeException explain(ClusterView view, Obstacle obstacle) {
    String cluster = view.state().id().name();
    return switch (obstacle) {
      case PAUSED ->
          refuse(Reason.NOT_READY, "%1$s is paused; first: primacy resume %1$s".formatted(cluster));
      case NOT_MANAGED, NOT_A_STANDBY_CLUSTER ->
          refuse(Reason.NOT_READY, cluster + " has no data yet; to see why: primacy status");
      case NO_CANDIDATE ->
          refuse(
              Reason.TOO_EARLY,
              "no node that may become primary runs with the source's data; to see why: primacy status");
      case SOURCE_NOT_ASKED ->
          refuse(Reason.TOO_EARLY, "no agent has asked the source's hosts yet");
      case SOURCE_TAKES_WRITES ->
          refuse(
              Reason.NOT_READY,
              "the source still takes writes, on %s. To move them without loss: primacy site switchover; for a test: primacy site promote --drill; to have two writable sites: primacy site promote %s --force"
                  .formatted(
                      new SitePreflight(view).listSourcePrimaries().getFirst().address(), cluster));
      case SOURCE_REFUSES ->
          refuse(
              Reason.NOT_READY,
              "a server of the source runs, and may take writes; stop it, or add --force. Its role is unknown, because "
                  + describeSource(view));
      case SOURCE_HAS_STANDBYS ->
          refuse(
              Reason.TOO_EARLY,
              "standbys of the source still answer, so it may take writes again at any moment; stop its servers, or add --force");
      case SOURCE_STARTING ->
          refuse(
              Reason.TOO_EARLY,
              "the source is not lost: PostgreSQL is starting or stopping on %s, and may hold commits that this site lacks; wait for it, or add --force"
                  .formatted(String.join(", ", new SitePreflight(view).listStartingHosts())));
      case ARCHIVE_REPLAY_PENDING ->
          refuse(
              Reason.TOO_EARLY,
              "the standby leader still reads the archive or is silent, and the archive may hold commits that this site lacks; wait for it with --timeout 1h, or add --force to lose them");
      case ARCHIVE_DIVERGED ->
          refuse(
              Reason.NOT_READY,
              "the archive has commits from after a failover at the source. This site cannot replay them, because it has later WAL of the former primary. To lose them, add --force");
      case ARCHIVE_HAS_LATER_TIMELINE ->
          refuse(
              Reason.NOT_READY,
              "the archive has a later timeline, with commits that this site lacks. If it comes from a failover at the source, first run: primacy config set %s source.archive=true. To lose those commits, add --force"
                  .formatted(cluster));
      case REPLACED ->
          refuse(
              Reason.NOT_READY,
              "the other site was promoted to replace this one, which lacks its commits. To follow it: primacy site follow %s. To promote this site without those commits, add --force to primacy site promote"
                  .formatted(cluster));
      case HANDOVER_NOT_VALID ->
          refuse(
              Reason.NOT_READY,
              "the writes were not handed over to this site; see primacy status at both sites");
      case LACKS_WAL ->
          refuse(
              Reason.TOO_EARLY,
              "no running node here holds the last WAL of the stopped primary yet; if its host is lost, accept the loss of that WAL: primacy site promote %s --force"
                  .formatted(cluster));
      case SOURCE_HAS_NO_PRIMARY, SOURCE_HAS_SEVERAL_PRIMARIES ->
          refuse(Reason.TOO_EARLY, describeSource(view));
      case OTHER_SYSTEM_ID -> refuse(Reason.NOT_READY, describeSource(view));
    };
  }

  private static String describeSource(ClusterView view) {
    SiteDiagnostics diagnostics = new SiteDiagnostics(view);
    return Diagnostics.describe(
        diagnostics.findUnusableServers().stream()
            .findFirst()
            .or(diagnostics::findMissingPrimary)
            .or(diagnostics::findCountingPrimary)
            .orElseThrow());
  }

  private static RuntimeException refuse(Reason reason, String message) {
    return Refusal.of(reason, (reason == Reason.TOO_EARLY ? "" : "nothing was done: ") + message)
        .toException();
  }
}
