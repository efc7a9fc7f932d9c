package dev.primacy.core.view;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ClientAccess;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.Defect.Kind;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.units.Omitted;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges how well each node's host would serve as primary. Every choice of a primary, the preflight
 * checks and {@code check} use this one judgement (decision 0054).
 *
 * <p>It reads each agent's last report, however old: a defect does not end when its agent is late.
 */
public record Fitness(ClusterView view) {
  private static final int MAX_NAMED = 10;

  /** Returns what the node's agent has last reported. */
  public HostCondition conditionOf(NodeId node) {
    return view.observations(node)
        .report()
        .map(heard -> heard.report().facts().condition())
        .orElse(HostCondition.UNKNOWN);
  }

  /**
   * Returns the speed that the node's agent has measured. Unlike a defect, a measurement no longer
   * counts once the agent falls silent.
   */
  public NodeSpeed speedOf(NodeId node) {
    return view.findReportEvenIfLate(node)
        .map(report -> report.facts().condition().speed())
        .orElse(NodeSpeed.UNKNOWN);
  }

  /**
   * Returns what the node's client probe has found, unless its agent has fallen silent. A fault of
   * the network that two witnesses see is returned as a fault of the host.
   */
  public ClientProbeResult clientProbeOf(NodeId node) {
    ClientAccess access = clientAccessOf(node);
    return view.findReportEvenIfLate(node).isPresent() || access.findNetworkFault().isPresent()
        ? access.judge()
        : ClientProbeResult.PENDING;
  }

  public ClientAccess clientAccessOf(NodeId node) {
    return new ClientAccess(view.observationsByNode(), node, view.times(), view.now());
  }

  /**
   * Whether large packets get lost on the node's own link. A link has two ends, so they must get
   * lost to several nodes, and to each that answers.
   */
  public boolean losesLargePackets(NodeId node) {
    List<NodeId> lost = listPeers(node, PeerProbeResult.State.LARGE_PACKETS_LOST);
    return lost.size() > 1 && lost.containsAll(listPeers(node, PeerProbeResult.State.REACHED));
  }

  private List<NodeId> listPeers(NodeId observer, PeerProbeResult.State found) {
    return view.findReportEvenIfLate(observer).stream()
        .flatMap(report -> report.facts().condition().peerProbes().stream())
        .filter(probe -> probe.state() == found)
        .map(PeerProbeResult::node)
        .distinct()
        .toList();
  }

  /** Returns the defects that the node reports, and what it lacks of the last primary's setup. */
  public List<Defect> listDefects(NodeId node) {
    HostCondition own = conditionOf(node);
    List<Defect> all = new ArrayList<>(own.defects());
    if (view.hasAnyStalledVolume(node)) {
      all.add(Defect.of(Kind.VOLUME_HUNG));
    }
    if (clientAccessOf(node).judge().isHostFault()) {
      all.add(Defect.of(Kind.REFUSES_CLIENTS));
    }
    if (own.speed().isSlowWithoutLoad()) {
      all.add(Defect.of(Kind.SLOW));
    }
    if (own.isKnown()) {
      HostCondition primary = conditionOfPrimary();
      primary.features().stream()
          .filter(feature -> !own.features().contains(feature))
          .forEach(feature -> all.add(new Defect(Kind.MISSING_FEATURE, feature, "")));
      if (!own.clientRules().containsAll(primary.clientRules())) {
        all.add(Defect.of(Kind.MISSING_CLIENT_RULE));
      }
    }
    return all;
  }

  /** Returns the node's defects of one kind. */
  public List<Defect> listDefects(NodeId node, Kind kind) {
    return filter(listDefects(node), kind);
  }

  /** Returns the defects that make the node unfit. */
  public List<Defect> listMajorDefects(NodeId node) {
    return listDefects(node).stream().filter(d -> d.kind().weight() != Weight.MINOR).toList();
  }

  /** Returns the major defects that a change of primary to this node would bring. */
  public List<Defect> listNewMajorDefects(NodeId node) {
    return listMajorDefects(node).stream().filter(this::isNew).toList();
  }

  /**
   * Sorts the fitter nodes first, by the defects of these weights. Within a kind, the defects that
   * the primary lacks are compared first, and then all defects. Otherwise a defect that all hosts
   * share would hide a defect of the same kind that only one host has.
   */
  public Comparator<NodeId> compareBy(Weight... weights) {
    Comparator<List<Defect>> withinKind =
        Comparator.comparingLong((List<Defect> all) -> all.stream().filter(this::isNew).count())
            .thenComparingInt(List::size);
    return (one, other) -> {
      List<Defect> ofOne = listExpectedDefects(one);
      List<Defect> ofOther = listExpectedDefects(other);
      return ofOne.equals(ofOther)
          ? 0
          : Stream.of(Kind.values())
              .filter(kind -> List.of(weights).contains(kind.weight()))
              .mapToInt(kind -> withinKind.compare(filter(ofOne, kind), filter(ofOther, kind)))
              .filter(order -> order != 0)
              .findFirst()
              .orElse(0);
    };
  }

  /**
   * Returns the node's defects. A host that was never inspected also gets the primary's collation
   * and software defects, because it probably has the same software.
   */
  private List<Defect> listExpectedDefects(NodeId node) {
    List<Defect> all = new ArrayList<>(listDefects(node));
    if (!conditionOf(node).isKnown()) {
      all.addAll(filter(conditionOfPrimary().defects(), Kind.COLLATION_MISMATCH));
      all.addAll(filter(conditionOfPrimary().defects(), Kind.MISSING_SOFTWARE));
    }
    return all;
  }

  /** Whether major defects make {@code other} a worse primary than {@code one}. */
  public boolean isFitter(NodeId one, NodeId other) {
    return compareBy(Weight.CRITICAL, Weight.SERIOUS).compare(one, other) < 0;
  }

  /** Says what makes the node unfit; empty if it is fit. */
  public Optional<String> describeIfUnfit(NodeId node) {
    return Optional.of(listMajorDefects(node))
        .filter(all -> !all.isEmpty())
        .map(all -> node + " " + describe(all));
  }

  /** Continues a sentence that begins with a node's name. */
  public static String describe(List<Defect> defects) {
    return defects.stream()
        .map(Defect::kind)
        .distinct()
        .sorted()
        .map(kind -> {
          String subjects = formatSubjects(filter(defects, kind));
          return kind.description()
              + (subjects.isEmpty() ? "" : ": " + subjects)
              + (kind == Kind.COLLATION_MISMATCH
                  ? "; its indexes on text can miss rows and accept duplicates"
                  : "");
        })
        .collect(Collectors.joining("; it "));
  }

  /** Names the first few subjects. */
  public static String formatSubjects(List<Defect> defects) {
    long more = Omitted.of(defects.stream().skip(MAX_NAMED).map(Defect::subject).toList()).count();
    return defects.stream().limit(MAX_NAMED).map(Defect::subject).collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }

  /**
   * Whether the primary lacks this defect. A defect that all nodes share must exclude none of them.
   */
  private boolean isNew(Defect defect) {
    return findPrimary().filter(primary -> listDefects(primary).contains(defect)).isEmpty();
  }

  private HostCondition conditionOfPrimary() {
    return findPrimary().map(this::conditionOf).orElse(HostCondition.UNKNOWN);
  }

  private Optional<NodeId> findPrimary() {
    return view.state().isStandbyCluster()
        ? Optional.empty()
        : view.state().lastConfirmedEpoch().map(PrimaryEpoch::primary);
  }

  private static List<Defect> filter(List<Defect> defects, Kind kind) {
    return defects.stream().filter(d -> d.kind() == kind).toList();
  }
}
