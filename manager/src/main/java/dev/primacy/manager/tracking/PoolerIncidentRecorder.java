package dev.primacy.manager.tracking;

import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_DEAD_CONNECTIONS;
import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_FAILING;
import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_VANISHED;

import dev.primacy.api.v1.DeadConnectionCut;
import dev.primacy.api.v1.PoolerIncident;
import dev.primacy.api.v1.PoolerIncidentKind;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.agents.LastPoolerReports;
import dev.primacy.manager.agents.LastPoolerReports.Heard;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.WallClock;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the incidents of the tracked poolers to the Raft log, while this manager leads. It
 * compares their last reports with that log, so a new leader continues where the last one stopped.
 */
public final class PoolerIncidentRecorder {

  private static final Logger LOGGER = LoggerFactory.getLogger(PoolerIncidentRecorder.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  // Rounds are counted, not seconds: a manager that has stalled finds every pooler silent at first.
  static final int MIN_ROUNDS = 5;
  // An adapter that restarts is silent for less time, and its pooler serves the clients meanwhile.
  private static final Duration MIN_SILENCE = Duration.ofSeconds(10);
  // An adapter repeats its last cut for ever, and dates it by its own clock.
  private static final Duration MAX_CUT_AGE = Duration.ofMinutes(10);
  // Any client may report poolers, and each record pushes the oldest request out of the history.
  static final int MAX_INCIDENTS = 50;
  private static final Duration LIMIT_WINDOW = Duration.ofDays(1);

  private record Trouble(ClusterId cluster, String pooler, PoolerIncidentKind kind) {}

  private record Seen(long sinceMillis, int rounds) {}

  private final ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log;
  private final ReplicatedClusters clusters;
  private final Function<ClusterId, KnownPoolers> poolers;
  private final Set<ClusterId> atLimit = new HashSet<>();
  private Map<Trouble, Seen> lastRound = Map.of();
  private Map<Trouble, Seen> thisRound = Map.of();

  public PoolerIncidentRecorder(
      ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
      ReplicatedClusters clusters,
      Function<ClusterId, KnownPoolers> poolers) {
    this.log = log;
    this.clusters = clusters;
    this.poolers = poolers;
  }

  public BackgroundTask start() {
    BackgroundTask task = BackgroundTask.create("pooler-incidents");
    task.repeat(
        INTERVAL, INTERVAL, () -> runRound(new MonoTime(System.nanoTime()), WallClock.millis()));
    return task;
  }

  void runRound(MonoTime now, long nowMillis) {
    lastRound = thisRound;
    thisRound = new HashMap<>();
    if (log.status().role() != LogStatus.Role.LEADER) {
      return;
    }
    try {
      for (ClusterId cluster : log.state().byId().keySet()) {
        KnownPoolers known = poolers.apply(cluster);
        List<Heard> reports = known.listTrackedReports();
        if (!reports.isEmpty()) {
          var round = new Round(PoolerIncidents.read(log.state(), cluster), now, nowMillis);
          reports.forEach(heard -> round.observe(heard, known.isConnected(heard)));
        }
      }
    } catch (StatusRuntimeException e) {
      LOGGER.debug("an incident of a pooler was not recorded; the next round tries again", e);
    }
  }

  /** One round for one cluster. */
  private final class Round {

    private final PoolerIncidents recorded;
    private final MonoTime now;
    private final long nowMillis;
    private long recent;

    Round(PoolerIncidents recorded, MonoTime now, long nowMillis) {
      this.recorded = recorded;
      this.now = now;
      this.nowMillis = nowMillis;
      recent = recorded.all().stream().filter(this::isInLimitWindow).count();
    }

    void observe(Heard heard, boolean isConnected) {
      PoolerStatus status = heard.status();
      String name = ItemTracker.toSafeName(status.getName());
      PoolerIncident.Builder incident =
          PoolerIncident.newBuilder().setPooler(name).setClients(status.getClients());
      observeCut(incident.clone(), heard.lastCut());
      if (!isConnected) {
        observeSilence(incident.setKind(POOLER_INCIDENT_KIND_VANISHED), heard);
      } else if (LastPoolerReports.isFailing(status)) {
        Seen seen = countRound(incident.setKind(POOLER_INCIDENT_KIND_FAILING));
        beginIfLasting(
            incident.setProblem(status.getProblem()).setBeganAtMillis(seen.sinceMillis()), seen);
      } else if (recorded.findOngoing(name).isPresent()) {
        clusters.commit(new Entry.Change.RecordRequest(recorded.toRecordOfEnd(name, nowMillis)));
      }
    }

    private void observeSilence(PoolerIncident.Builder incident, Heard heard) {
      Seen seen = countRound(incident);
      Duration silence = now.since(heard.at());
      boolean wasEmptied = heard.status().getDrained() && incident.getClients() == 0;
      if (silence.compareTo(MIN_SILENCE) >= 0 && !wasEmptied) {
        beginIfLasting(incident.setBeganAtMillis(nowMillis - silence.toMillis()), seen);
      }
    }

    private void observeCut(PoolerIncident.Builder incident, DeadConnectionCut cut) {
      long at = cut.getAtMillis();
      if (at < nowMillis - MAX_CUT_AGE.toMillis() || at > nowMillis + MAX_CUT_AGE.toMillis()) {
        return;
      }
      long waited = Math.max(1, Integer.toUnsignedLong(cut.getWaitedMillis()));
      incident
          .setKind(POOLER_INCIDENT_KIND_DEAD_CONNECTIONS)
          .setClients(cut.getClients())
          .setBeganAtMillis(at - waited)
          .setEndedAtMillis(at);
      if (!recorded.all().contains(incident.build())) {
        record(incident.build());
      }
    }

    private Seen countRound(PoolerIncident.Builder incident) {
      var trouble = new Trouble(recorded.cluster(), incident.getPooler(), incident.getKind());
      Seen before = lastRound.getOrDefault(trouble, new Seen(nowMillis, 0));
      Seen seen = new Seen(before.sinceMillis(), Math.min(before.rounds() + 1, MIN_ROUNDS));
      thisRound.put(trouble, seen);
      return seen;
    }

    private void beginIfLasting(PoolerIncident.Builder incident, Seen seen) {
      Optional<PoolerIncident> ongoing = recorded.findOngoing(incident.getPooler());
      if (seen.rounds() == MIN_ROUNDS
          && ongoing.filter(each -> each.getKind() == incident.getKind()).isEmpty()) {
        record(incident.build());
      }
    }

    /** An older incident would not count against the limit, and may have been recorded before. */
    private boolean isInLimitWindow(PoolerIncident incident) {
      return nowMillis - incident.getBeganAtMillis() < LIMIT_WINDOW.toMillis();
    }

    private void record(PoolerIncident incident) {
      ClusterId cluster = recorded.cluster();
      if (recent < MAX_INCIDENTS && isInLimitWindow(incident)) {
        clusters.commit(new Entry.Change.RecordRequest(recorded.toRecord(incident)));
        recent++;
        atLimit.remove(cluster);
        LOGGER.warn("{}: {}", cluster, PoolerIncidents.describe(incident));
      } else if (recent >= MAX_INCIDENTS && atLimit.add(cluster)) {
        LOGGER.warn(
            "{}: its poolers had {} incidents in a day, so the history lacks further ones; see the logs of their adapters",
            cluster,
            MAX_INCIDENTS);
      }
    }
  }
}
