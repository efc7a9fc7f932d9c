package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a lease stops no healthy primary (I7), and still fences one that is replaced (I9). */
final class LeaseOutageTest {
  private static final long LEASE = 1000;

  private static ScenarioDraft leased() {
    return ScenarioDraft.tight(1).managers(3).required(0).maxDataLoss(1 << 30).leaseMillis(LEASE);
  }

  private static Stage start(ScenarioDraft draft) {
    Stage stage = new Stage(draft.build(), 200);
    stage.pass(LEASE);
    return stage;
  }

  private static void assertNeeds(SafeguardSwitch safeguard, Consumer<ScenarioDraft> script) {
    script.accept(leased());
    Canary.of(safeguard).assertBreaks(without -> script.accept(leased().safeguards(without)));
  }

  /** Only a script knows that its server is healthy, so the random runs cannot check this. */
  private static void requireNotStoppedByLease(SimulatedAgent agent) {
    if (!agent.host().isRunning()) {
      throw new InvariantViolation("LeasesStopNoHealthyServer", agent.node() + " is stopped");
    }
  }

  private static void assertKeepsPrimary(Stage stage, Runnable faults) {
    Epoch epoch = stage.state().epoch();
    SimulatedAgent primary = stage.agent(stage.primary());
    faults.run();
    requireNotStoppedByLease(primary);
    assertThat(primary.host().takesWrites()).isTrue();
    stage.pass(2 * LEASE);
    stage.commits(5);
    assertThat(stage.state().epoch()).isEqualTo(epoch);
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "stall", "reboot"})
  void aStandbyMayFailWhileTheManagersAreAway(String fault) {
    assertNeeds(
        SimulatedSafeguard.AGENT_CONFIRMS_PRIMARY,
        draft -> {
          Stage stage = start(draft);
          SimulatedAgent standby = stage.agent(stage.standbys().getLast());
          assertKeepsPrimary(
              stage,
              () -> {
                stage.crashManagers();
                stage.pass(2 * LEASE);
                switch (fault) {
                  case "crash" -> standby.host().killServer();
                  case "stall" -> standby.host().freeze();
                  default -> {
                    standby.power(false);
                    stage.pass(LEASE / 3);
                    standby.power(true);
                  }
                }
                stage.pass(3 * LEASE);
                stage.restartManagers();
              });
        });
  }

  /** A paused node's goal names no primary, and a new process has heard of none. */
  @Test
  void anAgentThatKnowsNoPrimaryConfirmsNothing() {
    Stage stage = start(leased());
    SimulatedAgent standby = stage.agent(stage.standbys().getLast());
    new SimulatedOperator(stage.world())
        .inject(
            new ReplicatedCommand.BeginPause(
                Optional.of(standby.node()),
                new Pauses.Pause("an operator", "", 0, OptionalLong.empty())));
    stage.until("it is paused", () -> standby.stateFile().isPaused());
    stage.crashManagers();
    standby.host().killServer();
    stage.pass(3 * LEASE);
    stage.commits(5);

    standby.crash();
    standby.start();
    stage.pass(3 * LEASE);
    assertThat(stage.agent(stage.primary()).host().takesWrites()).isFalse();
  }

  @Test
  void anAgentThatHasPromisedANewEpochConfirmsNothing() {
    Stage stage = start(leased());
    NodeId old = stage.primary();
    cutOff(stage);
    stage.until("an epoch begins", () -> stage.state().primary().isEmpty());
    stage
        .standbys()
        .forEach(standby -> {
          stage.world().network().heal(old.name(), standby.name());
          stage.world().network().heal(standby.name(), old.name());
        });
    stage.pass(2 * LEASE);
    assertThat(stage.agent(old).host().takesWrites()).isFalse();
  }

  /** A host is lost, so only a leader can renew. There is none for two elections in a row. */
  @ParameterizedTest
  @ValueSource(longs = {300, 2000})
  void itOutlastsAnElection(long timeout) {
    assertNeeds(
        Safeguard.LEASE_OUTLASTS_ELECTION,
        draft -> {
          Stage stage = start(draft.commitsEveryMillis(100).reportsEveryMillis(100));
          setElectionTimeout(stage, timeout);
          assertKeepsPrimary(
              stage,
              () -> {
                stage.agent(stage.standbys().getLast()).power(false);
                stage.crashManagers();
                stage.pass(7 * timeout);
                stage.restartManagers();
              });
        });
  }

  @Test
  void soDoesTheFirstLeaseOfASuccessor() {
    Stage stage = start(leased());
    setElectionTimeout(stage, 300);
    stage.agent(stage.primary()).power(false);
    awaitChoice(stage);
    assertThat(stage.state().findRequiredLease(stage.primary()).orElseThrow().length())
        .hasSeconds(3);
  }

  @Test
  void theDefaultOutlastsAStallOfFifteenSecondsAfterAPromotion() {
    Stage stage =
        start(
            leased()
                .leaseMillis(LeaseTerms.DEFAULT.length().toMillis())
                .commitsEveryMillis(100)
                .reportsEveryMillis(100));
    SimulatedAgent old = stage.agent(stage.primary());
    old.host().killServer();
    awaitChoice(stage);
    stage.until("it is promoted", () -> stage.agent(stage.primary()).host().takesWrites());
    assertKeepsPrimary(
        stage,
        () -> {
          stage.crashManagers();
          stage.agent(stage.standbys().getLast()).power(false);
          stage.pass(15_000);
          stage.restartManagers();
        });
  }

  @Test
  void noPromotionBeginsUnderALeaseThatIsAlmostOver() {
    assertNeeds(
        Safeguard.FIRST_LEASE_IS_FRESH,
        draft -> {
          Stage stage = start(draft);
          stage.agent(stage.primary()).power(false);
          awaitChoice(stage);
          SimulatedAgent chosen = stage.agent(stage.primary());
          stage.until("it has a lease", () -> !chosen.lacksLease());
          stage.crashManagers();
          chosen.freeze();
          stage.pass(LEASE * 6 / 10);
          chosen.thaw();
          stage.pass(LEASE);
          requireNotStoppedByLease(chosen);
          stage.restartManagers();
          stage.commits(5);
        });
  }

  @Test
  void aFenceCommandStopsThePrimaryOfAnAgentThatHangs() {
    assertNeeds(
        Safeguard.FENCE_COMMAND_BEFORE_LEASE,
        draft -> {
          Stage stage = start(draft.withFenceCommands());
          stage.world().fenceCommands().switchOffForGood();
          stage.agent(stage.primary()).freeze();
          cutOff(stage);
          awaitChoice(stage);
          stage.commits(50);
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"LEASE_EXPIRED", "CRASHED"})
  void theHistorySaysWhatEndedThePrimary(Verdict cause) {
    Stage stage = start(leased());
    stage.crashManagers();
    stage.agent(stage.standbys().getLast()).power(false);
    if (cause == Verdict.CRASHED) {
      stage.agent(stage.primary()).host().killServer();
    }
    stage.pass(2 * LEASE);
    stage.restartManagers();
    awaitChoice(stage);
    assertThat(stage.state().history().getLast().cause().verdict()).isEqualTo(cause);
  }

  private static void setElectionTimeout(Stage stage, long millis) {
    stage
        .world()
        .managers()
        .forEach(
            m -> m.arrive(new ControllerInput.ElectionTimeoutKnown(Duration.ofMillis(millis))));
    stage.pass(LEASE);
  }

  private static void awaitChoice(Stage stage) {
    stage.until("a node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
  }

  private static void cutOff(Stage stage) {
    Stream.concat(
            stage.world().managers().stream().map(SimulatedManager::name),
            stage.standbys().stream().map(NodeId::name))
        .forEach(other -> {
          stage.world().network().cut(stage.primary().name(), other);
          stage.world().network().cut(other, stage.primary().name());
        });
  }
}
