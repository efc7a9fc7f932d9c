package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentMemory.DataTokens;
import dev.primacy.core.report.AgentMemory.Enrolment;
import dev.primacy.core.report.AgentMemory.ReplacedData;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.speed.Throughput;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RoundTripTest {

  private static final NodeId N1 = new NodeId("n1");
  private static final OrderStamp STAMP = new OrderStamp(new Epoch(6), 3, 42);
  private static final Lineage LINEAGE =
      Lineage.FIRST.forkAt(Lsn.parse("0/3000060"), new Timeline(5, 4010));
  private static final Position END =
      new Position(new Timeline(5, 4011), Lsn.parse("FFFFFFFF/FFFFFFFF"));

  static Stream<Goal> goals() {
    SyncStandbyGrant grant = new SyncStandbyGrant(N1, 17);
    return Stream.of(
        new Goal.Enrol(18),
        new Goal.Bootstrap(1),
        new Goal.BePrimary(
            new Epoch(6),
            PrimaryEpoch.Origin.PROMOTED,
            new Timeline(6, 4012),
            END,
            41,
            DurabilityRule.anyOf(1, List.of(grant)),
            40,
            Optional.of(Duration.ofSeconds(5)),
            Optional.of(Duration.ofSeconds(6)),
            Optional.of(Duration.ofSeconds(30)),
            true,
            List.of(
                new OrderedTimeline(new Timeline(2, 9), new Position(Timeline.FIRST, new Lsn(96)))),
            List.of(
                new LeasePeer(N1, "a:5432", Optional.empty(), 3),
                new LeasePeer(grant.node(), "b:5432", Optional.of(grant), 4))),
        new Goal.BePrimary(
            new Epoch(6),
            PrimaryEpoch.Origin.REINSTATED,
            new Timeline(5, 4013),
            END,
            41,
            DurabilityRule.NONE_REQUIRED,
            40,
            true),
        new Goal.BeStandby(
            "pg1:5432", grant, new MaxWalEndToFollow(LINEAGE, Optional.of(END.lsn()))),
        new Goal.BeStandby("pg1:5432", grant, new MaxWalEndToFollow(LINEAGE, Optional.empty())),
        new Goal.BeStandby(
            "pg2:5432",
            grant,
            new MaxWalEndToFollow(LINEAGE, Optional.empty()),
            Optional.of("pg1:5432"),
            true),
        new Goal.Detached(),
        new Goal.Paused(Goal.Paused.Serving.READS),
        new Goal.PromiseOnly(),
        new Goal.CatchUp(Optional.empty()),
        new Goal.CatchUp(
            Optional.of(
                new Goal.CatchUp.Source(
                    "c:5432", new Position(Timeline.FIRST, new Lsn(90)), Lineage.FIRST))),
        new Goal.Observe(true, false),
        new Goal.Observe(
            false, true, Optional.of(new Goal.OtherPrimary("b:1", Optional.of("a_1")))),
        new Goal.Observe(false, true, Optional.of(new Goal.OtherPrimary("b:1", Optional.empty()))),
        new Goal.Adopt(61, Optional.empty(), -62, 63, false),
        new Goal.Adopt(61, Optional.of("pg1:5432"), 62, 63, true),
        new Goal.Stopped(),
        new Goal.PrepareSwitchover(
            new Goal.BePrimary(
                new Epoch(6),
                PrimaryEpoch.Origin.PROMOTED,
                new Timeline(6, 4014),
                END,
                41,
                DurabilityRule.anyOf(1, List.of(grant)),
                40,
                Optional.empty(),
                Optional.empty(),
                Optional.of(Duration.ofMillis(1_500)),
                true,
                List.of(
                    new OrderedTimeline(
                        new Timeline(2, 9), new Position(Timeline.FIRST, new Lsn(96)))),
                List.of(
                    new LeasePeer(N1, "a:5432", Optional.empty(), 3),
                    new LeasePeer(grant.node(), "b:5432", Optional.of(grant), 4))),
            77,
            true),
        new Goal.StopPrimary(Optional.of(new DrainTerms("n2_17", true))),
        Goal.StopPrimary.CLEANLY,
        new Goal.Rebuild(
            44, "pg1:5432", 18, true, new CloneOptions(true, true, List.of("pg2:5432"))));
  }

  static Stream<ObservedServer> servers() {
    return Stream.of(
        new ObservedServer.Absent(),
        new ObservedServer.Unusable("not a data directory"),
        new ObservedServer.Down(true),
        new ObservedServer.Down(false),
        new ObservedServer.Down(false, Optional.of(END)),
        new ObservedServer.Unresponsive("no answer"),
        new ObservedServer.Unresponsive(
            "closed", Optional.of(new ObservedServer.Upstream("a:5432", "b_7"))),
        new ObservedServer.Standby(
            END,
            LINEAGE,
            true,
            Optional.of(new ObservedServer.Upstream("pg1:5432", "n1_17")),
            true,
            Optional.of(12L),
            Lsn.parse("0/5"),
            new Epoch(5),
            true,
            true),
        new ObservedServer.Standby(
            END,
            LINEAGE,
            false,
            Optional.empty(),
            false,
            Optional.empty(),
            Lsn.ZERO,
            Epoch.NONE,
            false,
            true),
        new ObservedServer.Primary(
            LINEAGE,
            END.lsn(),
            "ANY 1 (\"n2_18\")",
            Optional.of(new ObservedServer.Loaded(41, Lsn.parse("0/7"))),
            new Epoch(6),
            List.of(
                new ObservedServer.Walsender(
                    "n2_18", true, Lsn.parse("0/9"), Lsn.parse("0/8"), Lsn.ZERO)),
            1500,
            42,
            Lsn.parse("0/3000000"),
            true),
        new ObservedServer.Primary(
            LINEAGE, Lsn.ZERO, "", Optional.empty(), Epoch.NONE, List.of(), 0, 0, Lsn.ZERO, false));
  }

  @ParameterizedTest
  @MethodSource("goals")
  void anOrderArrivesAsItWasSent(Goal goal) {
    Order proven = new Order(STAMP, goal, Optional.of(new Incarnation(-1, 8)));
    Order unproven = new Order(STAMP, goal, Optional.empty());
    Lease lease = new Lease(-1, new MonoTime(-9), Duration.ofSeconds(5));
    Order leased = new Order(STAMP, goal, Optional.empty(), Optional.of(lease));
    assertThat(OrderMapper.read(OrderMapper.write(proven))).contains(proven);
    assertThat(OrderMapper.read(OrderMapper.write(unproven))).contains(unproven);
    assertThat(OrderMapper.read(OrderMapper.write(leased))).contains(leased);
    Order recorded = unproven.withRecordCopy(new RecordCopy("1766000000000.CgRkZW1v+/=="));
    assertThat(OrderMapper.read(OrderMapper.write(recorded))).contains(recorded);
  }

  @ParameterizedTest
  @MethodSource("servers")
  void aReportArrivesAsItWasSent(ObservedServer server) {
    goals()
        .forEach(goal -> {
          AgentReport report = report(server, goal);
          assertThat(
                  ReportMapper.read(ReportMapper.write(report, ServerDetails.getDefaultInstance())))
              .contains(report);
        });
  }

  /**
   * A generation promise contains only the generation of managers that the agent obeys from now on.
   */
  @Test
  void aGenerationPromiseArrivesAsItWasSent() {
    Order generationPromise = Order.forGenerationPromise(new RecoveryGeneration(3, Long.MIN_VALUE));
    assertThat(OrderMapper.read(OrderMapper.write(generationPromise))).contains(generationPromise);
  }

  @Test
  void whatThisBuildDoesNotKnowIsNoOrderAndNoReport() {
    assertThat(OrderMapper.read(dev.primacy.api.v1.Order.getDefaultInstance())).isEmpty();
    assertThat(ReportMapper.read(dev.primacy.api.v1.AgentReport.getDefaultInstance())).isEmpty();
    dev.primacy.api.v1.Order broken =
        OrderMapper.write(new Order(STAMP, new Goal.Stopped(), Optional.empty())).toBuilder()
            .setGoal(
                dev.primacy.api.v1.Goal.newBuilder()
                    .setBeStandby(dev.primacy.api.v1.Goal.BeStandby.getDefaultInstance()))
            .build();
    assertThat(OrderMapper.read(broken)).isEmpty();
  }

  @Test
  void aTroubleOfAnUnknownKindKeepsItsTextAndStillBlocksTheNode() {
    var sent =
        ReportMapper.write(
            report(new ObservedServer.Absent(), new Goal.Stopped()),
            ServerDetails.getDefaultInstance())
            .toBuilder();
    sent.getFactsBuilder().getTroubleBuilder().setKindValue(999);

    LocalFacts read = ReportMapper.read(sent.build()).orElseThrow().facts();

    assertThat(read.trouble()).contains(new Trouble(Trouble.Kind.UNKNOWN, "disk full"));
    assertThat(read.isBlockedByTrouble()).isTrue();
  }

  static AgentReport report(ObservedServer server, Goal goal) {
    NodeSettings settings =
        new NodeSettings(
            "pg1:5432",
            "10.0.0.1:5432",
            true,
            false,
            Optional.of(new NodeId("n2")),
            true,
            PromotionPriority.PREFER_NOT,
            "a");
    AgentMemory memory =
        new AgentMemory(
            Enrolment.at(7),
            STAMP,
            goal,
            new ReplacedData(9, 11),
            new Epoch(5),
            new DataTokens(17, 16),
            RecordCopy.NONE);
    LocalFacts facts =
        new LocalFacts(
            OptionalLong.of(-5),
            OptionalLong.of(17),
            8,
            true,
            server,
            Optional.of(new Trouble(Trouble.Kind.REBUILD_FAILED, "disk full")),
            new LocalFacts.Limits(new TreeMap<>(Map.of("max_connections", 100L)), true),
            new LocalFacts.RebuildStatus(false, false, true),
            new LocalFacts.StopProgress(
                Optional.of(
                    new LocalFacts.Shutdown(true, 4, "archiver", true, "PANIC: no space", true)),
                LocalFacts.CheckpointStage.WRITING,
                Optional.of(END)),
            new LocalFacts.WalFindings(
                Optional.of(new Timeline(3, 77)), 5, Optional.of(new Lsn(88))),
            List.of("cdc"),
            List.of("n2"),
            Optional.of(Duration.ofSeconds(6)),
            Optional.of(
                new ObservedSource(
                        List.of(
                            new ObservedSource.Server(
                                "a:1", true, 7, Lineage.FIRST, new Lsn(9), true)),
                        List.of(new ObservedSource.Refusal("b:1", "no login")))
                    .withArchive(ObservedSource.Archive.NEWER_WAL)),
            new HostCondition(
                List.of(new Defect(Defect.Kind.COLLATION_MISMATCH, "shop", "reindex")),
                List.of("TLS"),
                List.of(-3),
                true,
                new NodeSpeed(
                    List.of(
                        new Measurement(
                            Measurement.Part.LINK,
                            "n2",
                            Measurement.State.DEGRADED,
                            Duration.ofSeconds(3),
                            Duration.ofMillis(2),
                            Duration.ofMillis(1),
                            20,
                            Optional.of(new Throughput(4, 5)))),
                    Optional.of(Duration.ofMillis(6)),
                    Optional.of(Duration.ZERO),
                    true),
                List.of("the slot cdc"),
                new ClientProbeResult(
                    ClientProbeResult.State.HOST_FAULT,
                    "no fork",
                    Duration.ofSeconds(3),
                    Optional.of(new MonoTime(-9)),
                    Optional.of(new MonoTime(0))),
                List.of(
                    new PeerProbeResult(
                        N1,
                        "n1:5432",
                        PeerProbeResult.State.LARGE_PACKETS_LOST,
                        Duration.ofSeconds(7)))));
    return new AgentReport(N1, settings, new Incarnation(1, 8), memory, facts, new MonoTime(-7));
  }
}
