package dev.primacy.agent.server.settings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONNECTIONS_TAKEN;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HOST_FILE_REFUSED;

import dev.primacy.agent.server.systemd.FormerUnits;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.config.ClientRulesFile;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.DebianCluster;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.config.SettingsReview;
import dev.primacy.postgres.config.ShadowedRules;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.disk.LostAndFound;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.File;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies changes of this host's configuration file to the running server, by reloads and never by
 * a restart, and collects the findings for operators, such as settings that still differ.
 */
public final class HostSettingsWatch implements Resource<Boolean, RepairPlan.Repair> {

  // PostgreSQL 15 does not know reserved_connections. Counting all processes is much cheaper than
  // reading the view.
  private static final String TAKEN_CONNECTIONS =
      """
      select used, most
      from cast(current_setting('max_connections') as int) most,
        lateral (select most - current_setting('superuser_reserved_connections')::int
          - coalesce(current_setting('reserved_connections', true)::int, 0) as ordinary) o,
        lateral (select count(*) as used from pg_stat_activity where backend_type = 'client backend'
          and (select count(*) from pg_stat_get_backend_idset()) >= ordinary) s
      where used >= ordinary
      """;

  private static final String FINGERPRINT =
      "select current_setting('ident_file'), concat(pg_conf_load_time(), array(select f from pg_file_settings f), array(select t from ("
          + TAKEN_CONNECTIONS
          + ") t))";

  private final LocalInstance instance;
  private final RevertedSettings reverted;
  private final ClientRulesFile rules = new ClientRulesFile();
  private SortedMap<String, Long> limits = new TreeMap<>();
  private List<ServerFinding> reviewed = List.of();
  private final IdleBackoff backoff = new IdleBackoff();
  private List<ServerFinding> ofSettings = List.of();
  private List<ServerFinding> ofConnections = List.of();
  private long reviewedIncarnation;
  private long loadedVersion;
  private boolean mustReload;
  // Operators' requests: those that wait for a reload, and those that wait for the review after it.
  private final Queue<CompletableFuture<List<ServerFinding>>> requested =
      new ConcurrentLinkedQueue<>();
  private final List<CompletableFuture<List<ServerFinding>>> reloading = new ArrayList<>();
  private long loadedTlsChange;
  private @Nullable LocalServerSettings loaded;
  private int reloadCount;
  private volatile Optional<String> refused = Optional.empty();

  public HostSettingsWatch(LocalInstance instance, RevertedSettings reverted) {
    this.instance = instance;
    this.reverted = reverted;
  }

  /**
   * Remembers that the host's configuration file was refused when it was read again, to report it.
   * May be called from any thread.
   *
   * @param problem the first problem; empty if the file was accepted
   */
  public void refuse(Optional<String> problem) {
    refused = problem;
  }

  /** Returns the plan for this turn. A known change must wait for the end of a pause. */
  public RepairPlan buildPlan(Turn turn) {
    return RepairPlan.ofHostSettings(
        !isReviewed(turn.facts()) || (!turn.isPaused() && isOutdated()), reloadCount);
  }

  /**
   * In a pause, the server is only reviewed. Otherwise each round repairs, because only the repair
   * finds out which files differ.
   */
  @Override
  public Boolean read(Turn turn) throws SQLException, IOException {
    if (turn.isPaused()) {
      reviewPaused(turn.facts());
    }
    return !turn.isPaused();
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws SQLException, IOException {
    reconcile(repair.turn().facts());
  }

  /**
   * Gives a standby the settings of a primary. It does not wait for the reload, because the
   * postmaster does that before it handles a later request to promote.
   */
  public void loadPrimarySettings() throws IOException {
    boolean wasLoaded = instance.config().equals(loaded);
    instance.setRole(ServerRole.PRIMARY);
    LocalServerSettings wanted = instance.config();
    if (wanted.cluster().postgres().byRole().isEmpty()) {
      return;
    }
    new HostOwnedFiles(wanted).refresh();
    ClientRulesFile.writeLinesOfRole(wanted);
    new SettingsWriter(instance).reload();
    if (wasLoaded) {
      loaded = wanted; // otherwise a whole review would delay the first commit
    }
  }

  private boolean isOutdated() {
    return mustReload
        || !requested.isEmpty()
        || readTlsChange() != loadedTlsChange
        || !instance.config().equals(loaded);
  }

  private long readTlsChange() {
    return instance.config().tlsDirectory().path().toFile().lastModified();
  }

  private void reconcile(LocalFacts facts) throws SQLException, IOException {
    LocalServerSettings wanted = instance.config();
    long tlsChange = readTlsChange();
    for (var request = requested.poll(); request != null; request = requested.poll()) {
      reloading.add(request);
      mustReload = true;
    }
    mustReload |=
        new HostOwnedFiles(wanted).refresh(); // remembered, because the next steps may fail
    int reloadsBefore = reloadCount;
    boolean isSettled = isReviewed(facts) && !isOutdated() && rules.errors().isEmpty();
    backoff.run(
        isSettled,
        isSettled ? readFingerprint(wanted) : List.of(),
        () -> {
          writeAndReload(wanted);
          queryServer(wanted);
        });
    LostAndFound.makeReadable(wanted.directory());
    review(wanted);
    loaded = wanted;
    loadedTlsChange = tlsChange;
    reviewedIncarnation = facts.incarnation();
    if (reloadCount == reloadsBefore) {
      loadedVersion = wanted.cluster().version();
      reloading.forEach(request -> request.complete(listFindings(facts)));
      reloading.clear();
    }
  }

  /**
   * Lets the next observation reload the server, and returns the findings after that; empty if none
   * has done it in time. Call it from another thread.
   */
  public Optional<List<ServerFinding>> reload(Duration limit) {
    CompletableFuture<List<ServerFinding>> request = new CompletableFuture<>();
    requested.add(request);
    Optional<List<ServerFinding>> found =
        request
            .thenApply(Optional::of)
            .completeOnTimeout(Optional.empty(), limit.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    request.cancel(false);
    requested.removeIf(CompletableFuture::isDone);
    return found;
  }

  /** Returns the version of the cluster's configuration that the server has, or will start with. */
  public long configurationVersion(LocalFacts facts) {
    return isReviewed(facts) && loadedVersion > 0
        ? loadedVersion
        : instance.config().cluster().version();
  }

  private void reviewPaused(LocalFacts facts) throws SQLException, IOException {
    // Later versions wait for the end of the pause.
    loadedVersion = loadedVersion > 0 ? loadedVersion : instance.config().cluster().version();
    queryServer(instance.config());
    review(instance.config());
    reviewedIncarnation = facts.incarnation();
  }

  /**
   * Reads the values that show whether anything has changed. This takes one SQL statement, whereas
   * a full review takes six.
   */
  private List<?> readFingerprint(LocalServerSettings wanted) throws SQLException, IOException {
    List<String> ownRules = new HostOwnedFiles(wanted).buildClientRules();
    return instance
        .session()
        .queryOne(
            FINGERPRINT,
            row ->
                List.of(
                    ownRules,
                    wanted.hbaFile().toFile().lastModified(),
                    new File(row.getString(1)).lastModified(),
                    row.getString(2)));
  }

  private void queryServer(LocalServerSettings wanted) throws SQLException, IOException {
    SuperuserSession session = instance.session();
    SettingsReview settings = SettingsReview.read(session, new HostOwnedFiles(wanted));
    limits = settings.limits();
    List<ServerFinding> found = new ArrayList<>(settings.findings());
    found.addAll(ShadowedRules.review(wanted));
    ServerTlsSettings.of(wanted).ifPresent(tls -> found.addAll(tls.findOverriddenParameters()));
    ofSettings = found;
    ofConnections = checkFreeConnections(session);
  }

  private void review(LocalServerSettings wanted) throws IOException {
    List<ServerFinding> findings = new ArrayList<>(ofSettings);
    List<ServerFinding> obstacles = ConfigurationFiles.findObstacles(wanted);
    for (ServerFinding obstacle : obstacles) {
      // Another finding about that setting may advise a restart.
      findings.removeIf(other -> other.getName().equals(obstacle.getName()));
    }
    findings.addAll(obstacles);
    findings.addAll(rules.errors());
    reviewed = findings; // also if one of the checks below fails
    findings.addAll(ofConnections);
    findings.addAll(LostAndFound.review(wanted.directory()));
    findings.addAll(DebianCluster.review(wanted.dataDir()));
    findings.addAll(new FormerUnits(wanted).review());
  }

  /** Finds that PostgreSQL refuses new clients, because others use all of its connections. */
  private static List<ServerFinding> checkFreeConnections(SuperuserSession session)
      throws SQLException {
    return session.query(
        TAKEN_CONNECTIONS,
        row ->
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_CONNECTIONS_TAKEN)
                .setName("max_connections")
                .setValue(row.getString(1))
                .setOther(row.getString(2))
                .build());
  }

  /** Whether the server still is the one that was last reviewed. */
  private boolean isReviewed(LocalFacts facts) {
    return reviewedIncarnation != 0 && reviewedIncarnation == facts.incarnation();
  }

  public LocalFacts addLimits(LocalFacts facts) {
    return isReviewed(facts) ? facts.withLimits(limits) : facts;
  }

  public List<ServerFinding> listFindings(LocalFacts facts) {
    if (!isReviewed(facts)) {
      return List.of();
    }
    List<ServerFinding> findings = new ArrayList<>(reviewed);
    findings.addAll(reverted.findings());
    refused
        .map(problem ->
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_HOST_FILE_REFUSED)
                .setCause(problem)
                .build())
        .ifPresent(findings::add);
    return List.copyOf(findings);
  }

  /** Writes the client rules, and reloads the server if any file has changed. */
  private void writeAndReload(LocalServerSettings wanted) throws SQLException, IOException {
    SuperuserSession session = instance.session();
    mustReload |= rules.refresh(session, wanted);
    mustReload |= ClientRulesFile.refreshUserMaps(session, wanted);
    if (mustReload) {
      mustReload = false;
      new SettingsWriter(instance).reload();
      reloadCount++;
    }
  }
}
