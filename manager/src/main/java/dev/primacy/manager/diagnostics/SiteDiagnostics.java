package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.BOTH_SITES_WRITABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.OTHER_SITE_UNUSABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SETTINGS_DIFFER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_DRILL;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_COUNTS_ANY_STANDBY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_DIVERGED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_FOREIGN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_REFUSES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_SEVERAL_PRIMARIES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_UNREACHABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_WITHOUT_PRIMARY;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.decision.StandbyCluster;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds what is wrong between a cluster and the other site. */
public final class SiteDiagnostics {
  private final ClusterView view;
  private final SitePreflight preflight;
  private final String cluster;

  public SiteDiagnostics(ClusterView view) {
    this.view = view;
    this.preflight = new SitePreflight(view);
    this.cluster = view.state().id().name();
  }

  /** Returns the diagnostics of a site whose promotion would lose this much. */
  public List<Diagnostic> find(SourceLag promotionLoss, Map<NodeId, ServerDetails> details) {
    if (!view.state().source().isConfigured() || view.state().isObserved()) {
      return List.of();
    }
    if (StandbyCluster.of(view).isPresent() && view.listFreshReports().findAny().isEmpty()) {
      // Only the agents see the source.
      return List.of(
          SITE_NOT_READY.create(
              "no agent of this site reports, so nothing is known of the source, and the site cannot be promoted",
              "if this lasts, type on its hosts: systemctl status primacy-agent"));
    }
    List<Diagnostic> found = new ArrayList<>(findUnusableServers());
    if (!view.state().isStandbyCluster()) {
      found.replaceAll(SiteDiagnostics::toWarningOfWritableSite);
    }
    Optional<Diagnostic> secondWriter = findSecondWriter();
    if (secondWriter.isPresent()
        && (!view.state().isReplaced() || !view.listNodesRunningAsPrimary().isEmpty())) {
      found.addFirst(secondWriter.get());
    }
    StandbyCluster.of(view)
        .ifPresent(site -> {
          if (found.isEmpty()) {
            findMissingPrimary().ifPresent(found::add);
          }
          findCountingPrimary().ifPresent(found::add);
          view.state().drill().map(this::describeDrill).ifPresent(found::add);
          List<Diagnostic> diverged =
              site.listStandbys().stream().flatMap(id -> findDivergence(id).stream()).toList();
          found.addAll(diverged);
          found.addAll(findMissingSettings(details));
          if (!view.state().isPaused() && diverged.isEmpty()) {
            Diagnostic promotion = assessPromotion(promotionLoss);
            // Never report the site as both ready and not ready.
            if (!(SITE_READY.matches(promotion) && SITE_NOT_READY.isIn(found))) {
              found.add(promotion);
            }
          }
        });
    return List.copyOf(found);
  }

  /** Finds the servers of the other site that answer, but that this site could never follow. */
  public List<Diagnostic> findUnusableServers() {
    Stream<Diagnostic> refusals =
        preflight
            .listSources()
            .flatMap(source -> source.refusals().stream())
            .map(refusal ->
                SOURCE_REFUSES.create(
                    "this site cannot follow %s, because %s"
                        .formatted(refusal.address(), refusal.reason()),
                    "if that is the wrong host: " + formatSetHosts()));
    Stream<Diagnostic> foreign =
        preflight
            .listSourceServers()
            .filter(server -> !hasSameDatabase(server))
            .map(server ->
                SOURCE_FOREIGN.create(
                    "this site cannot follow %s, which holds another database: its system identifier is %s, not %s"
                        .formatted(
                            server.address(),
                            Long.toUnsignedString(server.systemId()),
                            Long.toUnsignedString(view.state().systemId().orElseThrow())),
                    "name the right hosts: " + formatSetHosts()));
    return Stream.concat(foreign, refusals).distinct().toList();
  }

  private static Diagnostic toWarningOfWritableSite(Diagnostic unusable) {
    return OTHER_SITE_UNUSABLE.create(
        unusable.getMessage()
            + "; writes here are not affected, but the other site may not get them",
        "after a major upgrade, install the other site again; otherwise, " + unusable.getRemedy());
  }

  private boolean hasSameDatabase(ObservedSource.Server server) {
    return view.state().systemId().orElse(server.systemId()) == server.systemId();
  }

  public Optional<Diagnostic> findSecondWriter() {
    return preflight.listSourcePrimaries().stream()
        .filter(server -> view.state().hasHadPrimary() && hasSameDatabase(server))
        .findFirst()
        .map(server ->
            BOTH_SITES_WRITABLE.create(
                "the other site takes writes too, on %s, so the commits of one site will be lost"
                    .formatted(server.address()),
                "find out where your applications have written, and send them all there; to see what each site would lose: primacy site follow %s -c SITE_TO_DISCARD --source SITE_TO_KEEP --dry-run"
                    .formatted(cluster)));
  }

  /** Says why the source's hosts do not have exactly one primary. */
  public Optional<Diagnostic> findMissingPrimary() {
    List<String> hosts = view.state().source().hosts();
    List<String> primaries =
        preflight.listSourcePrimaries().stream()
            .map(ObservedSource.Server::address)
            .distinct()
            .toList();
    if (hosts.isEmpty() || primaries.size() == 1) {
      return Optional.empty();
    }
    if (primaries.size() > 1) {
      return Optional.of(
          SOURCE_SEVERAL_PRIMARIES.create(
              "the source has several primaries, %s, so this site cannot tell which to follow"
                  .formatted(LogLine.joinWithAnd(primaries)),
              "stop the wrong one, or leave it out: " + formatSetHosts()));
    }
    String promote =
        view.state().isStandbyCluster()
            ? "; to take the writes here, see: primacy site promote %s --dry-run".formatted(cluster)
            : "";
    if (preflight.hasOpenHandover()) {
      return Optional.of(
          SOURCE_WITHOUT_PRIMARY.create(
              "this site has handed the writes over, and sees no primary at the other one yet",
              "if the move was interrupted, complete it: primacy site switchover %s --from THIS_SITES_FILE --to THE_OTHER_FILE"
                      .formatted(cluster)
                  + promote));
    }
    if (!preflight.listStartingHosts().isEmpty()) {
      return Optional.of(
          SOURCE_WITHOUT_PRIMARY.create(
              "the source has no primary, but PostgreSQL is starting or stopping on "
                  + LogLine.joinWithAnd(preflight.listStartingHosts()),
              "wait for it; its log shows how far the recovery has come"));
    }
    return Optional.of(
        preflight.listSourceServers().findAny().isEmpty()
            ? SOURCE_UNREACHABLE.create(
                "no host of the source answers (%s)".formatted(String.join(", ", hosts)),
                "check these servers and the network" + promote)
            : SOURCE_WITHOUT_PRIMARY.create(
                "only standbys answer at the source: it is failing over, source.hosts lacks its primary, or the sites follow each other",
                "if primacy site switchover was interrupted, repeat it" + promote));
  }

  private Diagnostic describeDrill(SiteDrill drill) {
    return SITE_DRILL.createFor(
        drill.node().name(),
        "%s serves a drill on port %d, and is no standby until it is rewound"
            .formatted(drill.node(), drill.port()),
        "to end the drill, and discard its writes: primacy site follow " + cluster);
  }

  public Optional<Diagnostic> findCountingPrimary() {
    return preflight.listSourcePrimaries().stream()
        .filter(ObservedSource.Server::countsAnyStandby)
        .findFirst()
        .map(server ->
            SOURCE_COUNTS_ANY_STANDBY.create(
                "this site does not follow %s, which would count it as a synchronous standby"
                    .formatted(server.address()),
                "let synchronous_standby_names there name only its own standbys, without *"));
  }

  private Optional<Diagnostic> findDivergence(NodeId id) {
    RebuildPreflight rebuild = new RebuildPreflight(view, id);
    var diverged = rebuild.findDivergedWal();
    if (diverged.isEmpty() || !rebuild.needsConsent()) {
      return Optional.empty();
    }
    return diverged.map(wal ->
        SOURCE_DIVERGED.createFor(
            id.name(),
            "%s does not follow the source, which lacks its WAL after %s: it keeps these %s, which may be the last copy of acknowledged commits, and lacks the %s that the source has written since"
                .formatted(
                    id,
                    wal.fork().lsn(),
                    Amounts.formatBytes(wal.bytes()),
                    Amounts.formatBytes(wal.otherBytes())),
            "if the source has the right data, save the rows that you need from %s, then discard its diverged WAL: primacy site follow %s"
                .formatted(id, cluster)));
  }

  /** Says which of the source's work this site could not do after a promotion. */
  public List<Diagnostic> findMissingSettings(Map<NodeId, ServerDetails> details) {
    return view.state().standbyLeader().map(details::get).stream()
        .flatMap(leader -> new TreeMap<>(leader.getMissingSourceSettingsMap()).entrySet().stream())
        .map(setting -> describeMissingSetting(setting.getKey(), setting.getValue()))
        .toList();
  }

  /**
   * Describes a setting of the source that this site lacks. Network and monitoring settings may
   * differ between sites on purpose, so they only get warnings.
   */
  private Diagnostic describeMissingSetting(String name, String value) {
    String copy = "copy the source's settings: primacy config edit " + cluster;
    return switch (name) {
      case "archive_mode" ->
          SITE_NOT_READY.create(
              "this site lacks the source's archive_mode or archive_command, so it would archive nothing after a promotion",
              copy);
      case "wal_level" ->
          SITE_NOT_READY.create(
              "this site lacks the source's wal_level=logical, so a promotion would lose all logical slots",
              "run: primacy config set %s parameters.wal_level=logical".formatted(cluster));
      case "hba" ->
          SETTINGS_DIFFER.create(
              "this site lacks pg_hba.conf rules of the source, so it may refuse applications after a promotion: "
                  + value,
              copy);
      default ->
          SETTINGS_DIFFER.create(
              "this site lacks the source's %s (%s), so applications may fail after a promotion"
                  .formatted(name, value),
              copy);
    };
  }

  private Diagnostic assessPromotion(SourceLag loss) {
    if (preflight.findPromotionObstacle().isPresent()) {
      return SITE_NOT_READY.create(
          "this site cannot be promoted, because no node that may become primary runs with the source's data",
          "wait for the first copy, or repair the nodes");
    }
    if (!preflight.hasStandbysToCommitAfterDrill()) {
      return SITE_NOT_READY.create(
          describeLoss(loss) + ", and its commits would wait for a missing standby",
          suggestMoreStandbys());
    }
    return lagsTooFar(loss)
        ? SITE_NOT_READY.create(
            "this site lags by more than backup.max_archive_delay, so " + describeLoss(loss),
            "check the network between the sites, and the disks here")
        : SITE_READY.create(describeLoss(loss), "");
  }

  /**
   * Uses the archiver's limit, because both say how long a commit may exist at only one site. A
   * source that is idle or lost does not count.
   */
  private boolean lagsTooFar(SourceLag loss) {
    return !preflight.listSourcePrimaries().isEmpty()
        && loss.getBytes() > 0
        && loss.getMillis()
            > view.state().configuration().postgres().backup().maxArchiveDelay().toMillis();
  }

  private String suggestMoreStandbys() {
    return view.state().nodes().ids().stream()
        .filter(id -> view.findFreshReport(id).isPresent() && !view.state().isInDrill(id))
        .filter(id -> view.state().nodes().find(id).orElseThrow().rebuild().isPresent())
        .findFirst()
        .map("wait until %s is rebuilt"::formatted)
        .orElse(
            "start or add one, or lower synchronous.standbys, which leaves fewer copies of each commit");
  }

  /**
   * Describes what a promotion would lose. It adds one second to the time, because the agents round
   * it down to whole seconds.
   */
  public static String describeLoss(SourceLag loss) {
    return "a promotion would lose %s, and %s"
        .formatted(
            loss.hasBytes()
                ? Amounts.formatBytes(loss.getBytes()) + " of the source's known WAL"
                : "an unknown amount of WAL",
            loss.hasMillis()
                ? "at most the commits of the last " + Amounts.formatMillis(loss.getMillis() + 1000)
                : "the commits of an unknown time");
  }

  private String formatSetHosts() {
    return "primacy config set %s source.hosts=HOST,HOST".formatted(cluster);
  }
}
