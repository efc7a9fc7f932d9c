package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.Network;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedHostProblems.Problem;
import dev.primacy.simulation.cluster.SimulatedSpeed.Condition;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedShutdown;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the simulator sets every fact that a decision reads. A fact is a component of {@link
 * LocalFacts}, or of a record within it. It is set if it has two different values in the reports of
 * the runs below.
 *
 * <p>If this test fails for a new fact, set that in {@code SimulatedServer} or {@code
 * SimulatedHostProblems}. Add a step here if none leads to it.
 */
final class SimulatedFactsTest {

  /** These are only shown to operators. */
  private static final List<String> READ_BY_NO_DECISION =
      List.of("Defect.fix", "Refusal.reason", "Shutdown.crashCause", "Throughput.bytes");

  /** Records of other packages, such as a WAL position, count as one value. */
  private static final Set<Package> PACKAGES =
      Set.of(LocalFacts.class.getPackage(), NodeSpeed.class.getPackage());

  private final Set<LocalFacts> reported = new HashSet<>();
  private final List<LocalFacts> latest = new ArrayList<>();
  private final Map<String, Set<Object>> values = new HashMap<>();

  @Test
  void everyFactThatADecisionReadsVaries() throws ReflectiveOperationException {
    runHostProblems();
    runSlowHosts();
    runStops();
    runLostLease();
    runFailoverAndRewind();
    runAbsentStandby();
    runDelayedHosts();
    runBesideAnotherSite();
    runStandbyCluster();
    for (LocalFacts facts : reported) {
      collect(facts);
    }

    assertThat(
            listFacts(LocalFacts.class)
                .distinct()
                .filter(fact -> values.getOrDefault(fact, Set.of()).size() < 2))
        .as("facts that never vary")
        .containsExactlyInAnyOrderElementsOf(READ_BY_NO_DECISION);
  }

  private void runHostProblems() {
    Stage stage = start(createDraft().keepsWalOnlyForSlots().commitsEveryMillis(10));
    SimulatedAgent standby = stage.agent(stage.standbys().getFirst());
    for (Problem problem : Problem.values()) {
      stage.world().agents().values().forEach(agent -> agent.problems().set(List.of(problem)));
      stage.pass(80);
    }
    standby.problems().set(List.of(Problem.UNREADABLE_DATA));
    standby.host().killServer();
    stage.pass(80);
    standby.problems().set(List.of(Problem.BROKEN_REBUILD));
    standby.host().wipe();
    stage.pass(700);
  }

  private void runSlowHosts() {
    Stage stage = start(createDraft());
    for (Condition condition :
        List.of(
            Condition.HEALTHY,
            Condition.PACKET_LOSS,
            Condition.DEGRADED_DISK,
            Condition.ADMITS_APPLICATIONS,
            Condition.TOO_MANY_CLIENTS)) {
      stage.agent(stage.primary()).speed().set(condition);
      stage.pass(1_000);
    }
    stage.shutPort(stage.standbys().getFirst(), true);
    stage.pass(100);
  }

  private void runStops() {
    Stage stage = start(createDraft());
    stage.agent(stage.primary()).problems().set(List.of(Problem.SLOW_CHECKPOINT));
    stage.orderSwitchover();
    stage.pass(500);
    stage.agent(stage.primary()).host().byHand().stop();
    stage.pass(500);
    SimulatedHost primary = stage.agent(stage.primary()).host();
    primary.obstructShutdown(SimulatedShutdown.Obstacle.ARCHIVER);
    primary.byHand().stop();
    await(stage, "a shutdown is held up", facts -> !facts.stopHeldUpBy().isEmpty());
    stage.release(true);
    stage.pass(200);
  }

  /** The agents act slowly, so that they report in the middle of a rewind. */
  private void runFailoverAndRewind() {
    Stage stage = start(createDraft().actsInMillis(20));
    SimulatedHost diverged = stage.agent(stage.standbys().getFirst()).host();
    diverged.byHand().promote();
    diverged.killServer();
    stage.pass(1_500);
    stage.agent(stage.primary()).host().killPostmaster();
    stage.pass(1_000);
    stage.inject(SimulatedFault.FREEZE_BEYOND_SIGNALS, stage.primary());
    await(
        stage,
        "a stop fails",
        facts ->
            facts.trouble().isPresent() && facts.server() instanceof ObservedServer.Unresponsive);
  }

  private void runAbsentStandby() {
    Stage stage = start(createDraft().keepsWalOnlyForSlots().commitsEveryMillis(10).withArchive());
    SimulatedAgent absent = stage.agent(stage.standbys().getFirst());
    stage.world().hosts().forEach(host -> host.limitSlots(0));
    absent.crash();
    absent.host().killServer();
    stage.until(
        "its WAL is removed",
        () -> !stage.world().host(stage.primary()).canSendWalTo(absent.host()));
    absent.start();
    await(
        stage,
        "it lacks WAL",
        facts -> facts.server() instanceof ObservedServer.Standby s && s.lacksWal());
    await(
        stage, "a restored copy archives a timeline", facts -> facts.wal().archivedTimeline() > 0);
  }

  private void runDelayedHosts() {
    Stage stage = start(createDraft());
    HostSettings delayed = new HostSettings("", PromotionPriority.NEUTRAL, true, true);
    stage.nodes().forEach(node -> stage.world().reconfigure(node, delayed));
    stage.agent(stage.standbys().getFirst()).host().killServer();
    await(
        stage,
        "a standby is delayed",
        facts -> facts.server() instanceof ObservedServer.Standby s && s.delayed());
  }

  private void runLostLease() {
    Stage stage = start(createDraft().required(0).maxDataLoss(1 << 30).leaseMillis(300));
    stage.inject(SimulatedFault.CUT_NODE, stage.primary());
    await(stage, "the lease stops the primary", LocalFacts::isStoppedByLease);
  }

  private void runBesideAnotherSite() {
    World first = Simulation.createWorld(createDraft().build(), 0);
    World second = first.addSecondSite();
    for (World site : List.of(first, second)) {
      watch(site);
      site.start();
    }
    SimulatedAgent observer = first.agent(new NodeId("n1"));
    for (Problem problem :
        List.of(Problem.SOURCE_COUNTS_ANY_STANDBY, Problem.UNKNOWN_CERTIFICATES)) {
      observer.problems().set(List.of(problem));
      first.runUntil(600_000, () -> false);
    }
    new SimulatedOperator(second).move();
    first.runUntil(600_000, () -> false);
    second.hosts().forEach(host -> host.obstructShutdown(SimulatedShutdown.Obstacle.ARCHIVER));
    second.hosts().forEach(host -> host.byHand().stop());
    first.runUntil(200_000, () -> false);
    second.agents().values().forEach(agent -> agent.power(false));
    observer.problems().set(List.of(Problem.SILENT_ARCHIVE));
    first.runUntil(400_000, () -> false);
  }

  private void runStandbyCluster() {
    World first = Simulation.createWorld(createDraft().nodes(2).build(), 0);
    World second = first.addSecondSite();
    SourceSettings source = new SourceSettings(List.of(Network.address("n1")), false, "slot");
    new SimulatedOperator(second)
        .inject(
            new ReplicatedCommand.ChangeConfiguration(
                second.scenario().policy(), PostgresConfiguration.NONE.withSource(source)));
    watch(second);
    first.start();
    second.start();
    first.runUntil(800_000, () -> false);
  }

  private static ScenarioDraft createDraft() {
    // With this seed, the agents can read the archive.
    return ScenarioDraft.tight(4, SimulatedFault.HOST_PROBLEMS)
        .reportsEveryMillis(30)
        .commitsEveryMillis(40);
  }

  private Stage start(ScenarioDraft draft) {
    Stage stage = new Stage(draft.build(), 0);
    watch(stage.world());
    return stage;
  }

  private void await(Stage stage, String what, Predicate<LocalFacts> condition) {
    latest.clear();
    stage.until(
        what,
        () -> {
          boolean isReported = latest.stream().anyMatch(condition);
          latest.clear();
          return isReported;
        });
  }

  private void watch(World world) {
    world.alsoCheck(
        new Invariant() {
          @Override
          public void reported(SimulatedAgent agent, AgentReport report) {
            reported.add(report.facts());
            latest.add(report.facts());
          }
        });
  }

  private void collect(Object value) throws ReflectiveOperationException {
    if (value instanceof Optional<?> optional && optional.isPresent()) {
      collect(optional.get());
    } else if (value instanceof List<?> list) {
      for (Object element : list) {
        collect(element);
      }
    } else if (value instanceof Record && PACKAGES.contains(value.getClass().getPackage())) {
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        Object part = component.getAccessor().invoke(value);
        values.computeIfAbsent(nameOf(component), _ -> new HashSet<>()).add(part);
        collect(part);
      }
    }
  }

  /** Goes by the types, so that it also lists the facts of a record that no report contains. */
  private static Stream<String> listFacts(Type type) {
    return switch (type) {
      case ParameterizedType generic ->
          Stream.of(generic.getActualTypeArguments()).flatMap(SimulatedFactsTest::listFacts);
      case Class<?> record when record.isRecord() && PACKAGES.contains(record.getPackage()) ->
          Stream.of(record.getRecordComponents())
              .flatMap(c -> Stream.concat(Stream.of(nameOf(c)), listFacts(c.getGenericType())));
      case Class<?> sealed when sealed.isSealed() ->
          Stream.of(sealed.getPermittedSubclasses()).flatMap(SimulatedFactsTest::listFacts);
      default -> Stream.empty();
    };
  }

  private static String nameOf(RecordComponent component) {
    return component.getDeclaringRecord().getSimpleName() + "." + component.getName();
  }
}
