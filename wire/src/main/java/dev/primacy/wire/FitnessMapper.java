package dev.primacy.wire;

import dev.primacy.api.v1.HostDefect;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Converts the condition of a host to protobuf and back. */
public final class FitnessMapper {
  private FitnessMapper() {}

  static dev.primacy.api.v1.HostCondition write(HostCondition condition) {
    return dev.primacy.api.v1.HostCondition.newBuilder()
        .addAllDefects(writeDefects(condition.defects()))
        .addAllFeatures(condition.features())
        .addAllClientRules(condition.clientRules())
        .setOutdated(condition.outdated())
        .setSpeed(SpeedMapper.write(condition.speed()))
        .addAllLostAtFailover(condition.lostAtFailover())
        .setClientProbe(write(condition.clientProbe()))
        .addAllPeerProbes(condition.peerProbes().stream().map(FitnessMapper::write).toList())
        .build();
  }

  private static dev.primacy.api.v1.PeerProbeResult write(PeerProbeResult probe) {
    return dev.primacy.api.v1.PeerProbeResult.newBuilder()
        .setNode(probe.node().name())
        .setAddress(probe.address())
        .setState(ApiEnums.PEER_PROBE_STATE.write(probe.state()))
        .setLastingMillis(probe.lasting().toMillis())
        .build();
  }

  private static dev.primacy.api.v1.ClientProbeResult write(ClientProbeResult probe) {
    var builder = dev.primacy.api.v1.ClientProbeResult.newBuilder();
    probe.failedAt().map(MonoTime::nanos).ifPresent(builder::setFailedNanos);
    probe.admittedAt().map(MonoTime::nanos).ifPresent(builder::setAdmittedNanos);
    return builder
        .setState(ApiEnums.CLIENT_PROBE_STATE.write(probe.state()))
        .setError(probe.error())
        .setLastingMillis(probe.lasting().toMillis())
        .build();
  }

  static HostCondition read(dev.primacy.api.v1.HostCondition condition) {
    return new HostCondition(
        readDefects(condition.getDefectsList()),
        condition.getFeaturesList(),
        condition.getClientRulesList(),
        condition.getOutdated(),
        SpeedMapper.read(condition.getSpeed()),
        condition.getLostAtFailoverList(),
        read(condition.getClientProbe()),
        condition.getPeerProbesList().stream().flatMap(probe -> read(probe).stream()).toList());
  }

  private static Optional<PeerProbeResult> read(dev.primacy.api.v1.PeerProbeResult probe) {
    if (!Names.isName(probe.getNode())) {
      return Optional.empty();
    }
    return ApiEnums.PEER_PROBE_STATE
        .find(probe.getState())
        .map(state ->
            new PeerProbeResult(
                new NodeId(probe.getNode()),
                probe.getAddress(),
                state,
                Duration.ofMillis(probe.getLastingMillis())));
  }

  private static ClientProbeResult read(dev.primacy.api.v1.ClientProbeResult probe) {
    return new ClientProbeResult(
        ApiEnums.CLIENT_PROBE_STATE.find(probe.getState()).orElse(ClientProbeResult.State.PENDING),
        probe.getError(),
        Duration.ofMillis(probe.getLastingMillis()),
        Optional.of(new MonoTime(probe.getFailedNanos())).filter(_ -> probe.hasFailedNanos()),
        Optional.of(new MonoTime(probe.getAdmittedNanos())).filter(_ -> probe.hasAdmittedNanos()));
  }

  /** Converts defects to protobuf, in their order. */
  public static List<HostDefect> writeDefects(List<Defect> defects) {
    return defects.stream()
        .map(d ->
            HostDefect.newBuilder()
                .setKind(ApiEnums.DEFECT_KIND.write(d.kind()))
                .setSubject(d.subject())
                .setFix(d.fix())
                .build())
        .toList();
  }

  /** Leaves out the kinds that only a newer agent knows. */
  public static List<Defect> readDefects(List<HostDefect> defects) {
    return defects.stream()
        .flatMap(d ->
            ApiEnums.DEFECT_KIND
                .find(d.getKind())
                .map(kind -> new Defect(kind, d.getSubject(), d.getFix()))
                .stream())
        .toList();
  }
}
