package dev.primacy.manager.tracking;

import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_DEAD_CONNECTIONS;
import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_FAILING;
import static dev.primacy.api.v1.PoolerIncidentKind.POOLER_INCIDENT_KIND_VANISHED;

import dev.primacy.api.v1.PoolerIncident;
import dev.primacy.api.v1.PoolerIncidentKind;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.RecordedRequest;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The incidents of one cluster's poolers, oldest first. The Raft log keeps them among the recorded
 * requests, which every version of the manager can store. Such a record has the pooler in {@code
 * by}, a code with figures in {@code request}, and the adapter's problem in {@code answer}.
 */
public record PoolerIncidents(ClusterId cluster, List<PoolerIncident> all) {

  private static final String RECOVERED = "recovered";
  private static final Map<String, PoolerIncidentKind> KINDS =
      Map.of(
          "vanished", POOLER_INCIDENT_KIND_VANISHED,
          "failing", POOLER_INCIDENT_KIND_FAILING,
          "dead_connections", POOLER_INCIDENT_KIND_DEAD_CONNECTIONS);
  private static final Pattern CODE =
      Pattern.compile("pooler_([a-z_]+) clients=([0-9]{1,9}) millis=([0-9]{1,12})");
  // A pooler's last report may come before the outage, and its clients may hang well after it.
  private static final Duration MAX_DISTANCE = Duration.ofSeconds(30);

  public static PoolerIncidents read(AllClusters state, ClusterId cluster) {
    var incidents = new PoolerIncidents(cluster, new ArrayList<>());
    state.requests().stream()
        .filter(recorded -> recorded.cluster().equals(cluster.name()))
        .forEach(incidents::add);
    return new PoolerIncidents(
        cluster,
        incidents.all.stream()
            .sorted(Comparator.comparingLong(PoolerIncident::getBeganAtMillis))
            .toList());
  }

  /** Whether the record is no request, but belongs to an incident. */
  public static boolean isIncident(RecordedRequest recorded) {
    return CODE.matcher(recorded.request()).matches();
  }

  private void add(RecordedRequest recorded) {
    Matcher code = CODE.matcher(recorded.request());
    if (!code.matches()) {
      return;
    }
    long millis = Long.parseLong(code.group(3));
    Optional<PoolerIncidentKind> kind = Optional.ofNullable(KINDS.get(code.group(1)));
    if (code.group(1).equals(RECOVERED) || (kind.isPresent() && millis == 0)) {
      findOngoing(recorded.by())
          .ifPresent(last ->
              all.set(
                  all.indexOf(last),
                  last.toBuilder().setEndedAtMillis(recorded.atMillis()).build()));
    }
    kind.ifPresent(known ->
        all.add(
            PoolerIncident.newBuilder()
                .setBeganAtMillis(recorded.atMillis())
                .setEndedAtMillis(millis == 0 ? 0 : recorded.atMillis() + millis)
                .setPooler(recorded.by())
                .setKind(known)
                .setClients(Integer.parseInt(code.group(2)))
                .setProblem(recorded.answer())
                .build()));
  }

  RecordedRequest toRecord(PoolerIncident incident) {
    String word =
        KINDS.keySet().stream()
            .filter(each -> KINDS.get(each) == incident.getKind())
            .findFirst()
            .orElseThrow();
    return new RecordedRequest(
        incident.getBeganAtMillis(),
        cluster.name(),
        incident.getPooler(),
        toCode(word, incident.getClients(), measure(incident)),
        incident.getProblem());
  }

  RecordedRequest toRecordOfEnd(String pooler, long atMillis) {
    return new RecordedRequest(atMillis, cluster.name(), pooler, toCode(RECOVERED, 0, 0), "");
  }

  private static String toCode(String word, int clients, long millis) {
    return "pooler_" + word + " clients=" + clients + " millis=" + millis;
  }

  private static long measure(PoolerIncident incident) {
    return Math.max(0, incident.getEndedAtMillis() - incident.getBeganAtMillis());
  }

  Optional<PoolerIncident> findOngoing(String pooler) {
    return all.stream()
        .filter(each -> each.getPooler().equals(pooler) && each.getEndedAtMillis() == 0)
        .findFirst();
  }

  /** Returns the incidents that began in this period, or close to it. */
  public List<PoolerIncident> listAround(long fromMillis, long toMillis) {
    return all.stream()
        .filter(each -> each.getBeganAtMillis() >= fromMillis - MAX_DISTANCE.toMillis())
        .filter(each -> each.getBeganAtMillis() - MAX_DISTANCE.toMillis() <= toMillis)
        .toList();
  }

  /** Returns a line for each of the last incidents of the past hour, newest first. */
  public List<String> describeRecent(long nowMillis) {
    List<PoolerIncident> recent =
        all.reversed().stream()
            .filter(
                each -> OutageHistory.isRecent(each.getBeganAtMillis() + measure(each), nowMillis))
            .toList();
    return OutageHistory.describeFirst(
        recent,
        each ->
            Amounts.formatMillis(Math.max(0, nowMillis - each.getBeganAtMillis()))
                + " ago: "
                + describe(each),
        cluster);
  }

  public static String describe(PoolerIncident incident) {
    String pooler = incident.getPooler();
    String clients = describeClients(incident.getClients());
    String length = Amounts.formatMillis(measure(incident));
    String end = incident.getEndedAtMillis() == 0 ? "no end seen" : "that lasted " + length;
    return switch (incident.getKind()) {
      // The managers cannot tell a lost pooler from a lost adapter.
      case POOLER_INCIDENT_KIND_VANISHED ->
          "%s vanished%s; unless only its adapter was down, its clients hung or failed; %s"
              .formatted(pooler, clients, end);
      case POOLER_INCIDENT_KIND_FAILING ->
          "%s had a problem%s: %s; %s".formatted(pooler, clients, incident.getProblem(), end);
      case POOLER_INCIDENT_KIND_DEAD_CONNECTIONS ->
          "%s hung for %s%s, until its adapter cut dead connections to the server"
              .formatted(pooler, length, clients);
      case POOLER_INCIDENT_KIND_UNSPECIFIED, UNRECOGNIZED ->
          "%s had an incident%s that this version of primacy does not know"
              .formatted(pooler, clients);
    };
  }

  /** Returns nothing for 0, because an adapter that cannot count its clients reports that too. */
  static String describeClients(int count) {
    return count == 0 ? "" : " with %d client%s".formatted(count, count == 1 ? "" : "s");
  }
}
