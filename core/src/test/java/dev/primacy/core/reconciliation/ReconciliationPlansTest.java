package dev.primacy.core.reconciliation;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReconciliationPlansTest {
  private static final SettingsPlan SETTINGS = new SettingsPlan(Safeguards.ALL);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                        | file               | role    | rule      | unloaded | steps
          all is as wanted              | fsync=on rule=b    | primary | rule=b    | false    | ''
          others' settings stay         | fsync=on port=1    | primary | ''        | false    | ''
          a constant was changed        | fsync=off rule=b   | primary | rule=b    | false    | report off, write {fsync=on}
          a constant was reset          | rule=b             | primary | rule=b    | false    | write {fsync=on}
          a primary's rule was changed  | fsync=on rule=c    | primary | rule=b    | false    | drop proof
          all was reset                 | ''                 | primary | rule=b    | false    | drop proof, write {fsync=on}
          no rule is proven yet         | fsync=on rule=c    | primary | ''        | false    | ''
          a standby has its sentinel    | fsync=on rule=none | standby | rule=none | false    | ''
          a standby's rule was reset    | fsync=on           | standby | rule=none | false    | write {fsync=on, rule=none}
          a former primary has its rule | fsync=on rule=b    | standby | rule=none | false    | write {fsync=on, rule=none}
          it was started by hand        | fsync=on           | primary | ''        | true     | reload
          a write reloads by itself     | ''                 | primary | ''        | true     | write {fsync=on}
          """)
  void revertsSettings(
      String name, String file, String role, String rule, boolean unloaded, String steps) {
    var settings =
        new SettingsPlan.Settings(parse(file), Map.of("fsync", "on"), parse(rule), unloaded);
    assertThat(
            run(
                SETTINGS,
                new SettingsPlan.Facts(Optional.of(settings), false, false, true),
                role,
                "managed"))
        .as(name)
        .isEqualTo(steps);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                       | server  | goal           | facts     | changes
          a stopped server             | down    | managed        | ''        | PrepareStandbyStart
          it is left alone in a pause  | down    | paused         | ''        | ''
          a paused primary             | primary | paused         | ''        | RemoveStandbySignal
          only once                    | primary | paused         | removed   | ''
          one promoted by hand         | primary | paused standby | ''        | ''
          the pause has ended          | primary | managed        | removed   | RestoreStandbySignal
          a delay stays                | delayed | managed        | ''        | ''
          writes need the standby      | delayed | catch up       | ''        | SuspendApplyDelay
          it has no delay              | standby | catch up       | ''        | ''
          it still catches up          | delayed | catch up       | suspended | ''
          it gives no answer meanwhile | silent  | catch up       | suspended | ''
          it has caught up             | delayed | managed        | suspended | RestoreApplyDelay
          it was promoted              | primary | managed        | suspended | RestoreApplyDelay
          a pause restores the delay   | down    | paused standby | suspended | RestoreApplyDelay
          """)
  void keepsSignalAndDelay(String name, String server, String goal, String facts, String changes) {
    var found =
        new SettingsPlan.Facts(
            Optional.empty(), facts.equals("removed"), facts.equals("suspended"), true);
    assertThat(run(SETTINGS, found, server, goal)).as(name).isEqualTo(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                         | server    | obstacle        | gets WAL | acknowledges | changes
          a pause that does no harm      | standby   | PAUSE           | true     | true         | ''
          a pause that stops the stream  | standby   | PAUSE           | false    | false        | RESUME
          a pause that hides the WAL end | unsettled | PAUSE           | false    | true         | RESUME
          the WAL end is known           | detached  | PAUSE           | false    | true         | ''
          a reader that does no harm     | standby   | READER          | true     | true         | ''
          commits may wait for a reader  | standby   | READER          | false    | true         | TERMINATE_READERS
          no commit waits for it         | standby   | READER          | false    | false        | ''
          it follows the other site      | standby   | RESTORE_COMMAND | false    | true         | ''
          it has left the other site     | unsettled | RESTORE_COMMAND | false    | true         | TERMINATE_RESTORE_COMMAND
          """)
  void unblocksReplay(
      String name,
      String server,
      ReplayPlan.Obstacle obstacle,
      boolean getsWal,
      boolean acknowledges,
      String changes) {
    var facts = new ReplayPlan.Facts(Set.of(obstacle), getsWal, acknowledges);
    assertThat(run(new ReplayPlan(Safeguards.ALL), facts, server, "managed"))
        .as(name)
        .isEqualTo(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                  | goal          | gets WAL | changes
          commits may need it     | be standby    | true     | ''
          its stream has ended    | be standby    | false    | STOP_FOR_RESTART
          the managers detach it  | managed       | true     | STOP_FOR_RESTART
          it follows another site | follow source | true     | STOP_FOR_RESTART
          """)
  void restartsForALowLimit(String name, String goal, boolean getsWal, String changes) {
    var facts = new ReplayPlan.Facts(Set.of(ReplayPlan.Obstacle.PAUSE), getsWal, true);
    FactsBuilder local = FactsBuilder.facts(parseServer("standby")).limitTooLow(true);
    assertThat(run(new ReplayPlan(Safeguards.ALL), facts, local, goal)).as(name).isEqualTo(changes);
  }

  @ParameterizedTest
  @CsvSource({
    "primary,TerminateWalsender",
    "standby,RemoveIncompleteRecord",
    "absent,StopServer",
    "silent,''"
  })
  void endsFalseStreams(String server, String change) {
    var wrong = new StreamPlan.Facts(List.of(7), true, true);
    assertThat(run(new StreamPlan(), wrong, server, "managed")).isEqualTo(change);
    assertThat(run(new StreamPlan(), wrong, server, "paused")).isEmpty();
    assertThat(
            run(new StreamPlan(), new StreamPlan.Facts(List.of(), false, false), server, "managed"))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "true,primary,be primary,'table 3, table 1, table 2'",
    "false,primary,be primary,''",
    "true,silent,be primary,''",
    "true,standby,be primary,''",
    "true,primary,paused,''"
  })
  void analyzesLargeTablesFirstAndVacuumsLast(
      boolean enabled, String server, String goal, String changes) {
    var tables =
        List.of(
            new AnalyzePlan.Table(1, 10),
            new AnalyzePlan.Table(2, 5),
            new AnalyzePlan.Table(3, 20));
    assertThat(run(new AnalyzePlan(enabled), tables, server, goal)).isEqualTo(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                       | server  | goal    | adds verification | streams | changes
          a stream is not interrupted  | standby | managed | false             | true    | ''
          except to verify its server  | standby | managed | true              | true    | Write
          the standby does not stream  | standby | managed | false             | false   | Write
          it is left alone in a pause  | standby | paused  | true              | false   | ''
          a primary needs no upstream  | primary | managed | true              | false   | ''
          """)
  void updatesConninfo(
      String name, String server, String goal, boolean verifies, boolean streams, String changes) {
    var facts = Optional.of(new ConninfoPlan.Facts("host=a", verifies, false, true, streams));
    assertThat(run(new ConninfoPlan(), facts, server, goal)).as(name).isEqualTo(changes);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                          | own turn | MB to replay | writes
          the stream is back at once      | true     | 0            | true
          another standby may restart now | false    | 0            | false
          it would first replay a backlog | true     | 17           | false
          """)
  void restartsAStreamForANewTimeout(
      String name, boolean isOwnTurn, long megabytes, boolean writes) {
    var standby = aStandby().at("1:" + (100 + (megabytes << 20))).replayed(100).build();
    var turn =
        new Turn(FactsBuilder.facts(standby).build(), new Goal.Detached(), new MonoTime(0), false);
    var facts = Optional.of(new ConninfoPlan.Facts("host=a", false, true, isOwnTurn, true));

    assertThat(new ConninfoPlan().decide(facts, turn)).as(name).hasSize(writes ? 1 : 0);
  }

  @ParameterizedTest
  @CsvSource({
    "0, xx.............xx",
    "1, .....xx..........",
    "2, ..........xx.....",
    "-1, ................."
  })
  void theNodesTakeTurnsToRestartTheirStreams(int index, String seconds) {
    for (int second = 0; second < seconds.length(); second++) {
      assertThat(ConninfoPlan.isTurnOf(index, 3, Duration.ofSeconds(second)))
          .isEqualTo(seconds.charAt(second) == 'x');
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                         | server   | goal    | kept at    | changes
          no files are kept              | primary  | managed | none       | ''
          a promotion has restored them  | primary  | managed | 0/100      | reindex and release
          the next promotion needs them  | at 0/100 | managed | 0/100      | Keep
          another primary has written    | at 0/100 | managed | 0/FF       | release
          nothing can restore them       | at 0/100 | managed | incomplete | release
          the server is stopped          | down     | managed | 0/FF       | Keep
          the server gives no answer     | silent   | managed | 0/FF       | Keep
          they are left alone in a pause | primary  | paused  | 0/100      | ''
          """)
  void releasesUnloggedFiles(String name, String server, String goal, String kept, String changes) {
    var facts =
        new UnloggedFilesPlan.Facts(
            !kept.equals("none"), Optional.of(kept).filter(at -> at.contains("/")).map(Lsn::parse));
    assertThat(run(new UnloggedFilesPlan(), facts, server, goal)).as(name).isEqualTo(changes);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # plan         | server   | goal          | change
          source archive | standby  | follow source | SETTINGS
          source archive | detached | follow source | ''
          source archive | standby  | managed       | ''
          password file  | detached | managed       | SETTINGS
          password file  | standby  | paused        | ''
          password file  | primary  | managed       | ''
          clone remains  | standby  | be standby    | ROLE
          clone remains  | standby  | follow source | ROLE
          clone remains  | detached | be standby    | ''
          clone remains  | standby  | managed       | ''
          host settings  | primary  | managed       | SETTINGS
          host settings  | primary  | paused        | ''
          host settings  | silent   | managed       | ''
          released files | primary  | managed       | UNLOGGED_TABLES
          released files | primary  | paused        | ''
          kept files     | primary  | managed       | ''
          lock table     | primary  | needs b       | REPLICATION
          lock table     | serves b | needs b       | ''
          lock table     | primary  | be primary    | ''
          lock table     | primary  | paused        | ''
          lock table     | detached | needs b       | ''
          lost clients   | primary  | managed       | LOST_CLIENTS
          lost clients   | primary  | paused        | ''
          lost clients   | standby  | managed       | ''
          open, follows  | silent   | managed       | ROLE
          open, follows  | silent   | catch up      | ROLE
          open, follows  | silent   | be standby    | ''
          open, follows  | silent   | paused        | ''
          open, follows  | standby  | managed       | ''
          open, detached | silent   | be standby    | ROLE
          """)
  void repairsOnlyWhatNeedsIt(String name, String server, String goal, String change) {
    RepairPlan plan =
        switch (name) {
          case "source archive" -> RepairPlan.SOURCE_ARCHIVE;
          case "password file" -> RepairPlan.PASSWORD_FILE;
          case "clone remains" -> RepairPlan.CLONE_REMAINS;
          case "lock table" -> RepairPlan.LOCK_TABLE;
          case "lost clients" -> RepairPlan.SILENT_BLOCKERS;
          case "host settings" -> RepairPlan.ofHostSettings(true, 0);
          case "released files" ->
              RepairPlan.ofUnloggedFiles(
                  Optional.of(new UnloggedFilesPlan.Release(Optional.empty(), true)));
          case "kept files" -> RepairPlan.ofUnloggedFiles(Optional.empty());
          case "open, follows" ->
              RepairPlan.ofUnresponsiveStandby(
                  Optional.of(new ObservedServer.Upstream("a:5432", "b_1")), "", 0);
          case "open, detached" -> RepairPlan.ofUnresponsiveStandby(Optional.empty(), "", 0);
          default -> throw new IllegalArgumentException(name);
        };
    assertThat(run(plan, true, server, goal)).isEqualTo(change);
    assertThat(run(plan, false, server, goal)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false,true,false", "false,false,true", "true,true,true"})
  void sparesAnUnresponsiveStandbyOnlyWhileItReplaysItsOwnWal(
      boolean follows, boolean advances, boolean isRestarted) {
    var upstream = Optional.of(new ObservedServer.Upstream("a:5432", "b_1")).filter(_ -> follows);
    var runner =
        new ReconciliationRunner(
            new Gate() {
              @Override
              public <E extends Exception> boolean run(ChangeKind kind, Action<E> action) {
                throw new AssertionError("a check changes nothing");
              }
            });
    List<Turn> rounds = new ArrayList<>();
    runner.addCheck(
        turn ->
            RepairPlan.ofUnresponsiveStandby(upstream, advances ? turn.now().toString() : "", 0)
                .schedule(turn),
        rounds::add);

    for (int seconds = 0; seconds < 15; seconds++) {
      MonoTime now = new MonoTime(0).plus(Duration.ofSeconds(seconds));
      var facts = FactsBuilder.facts(parseServer("silent")).build();
      assertThat(runner.run(new Turn(facts, new Goal.Detached(), now, false))).isEmpty();
    }

    assertThat(rounds).hasSize(isRestarted ? 1 : 0);
  }

  /** Returns the changes that the schedule and the gate let through. */
  private static <F> String run(Plan<F, ?> plan, F facts, String server, String goal) {
    return run(plan, facts, FactsBuilder.facts(parseServer(server)), goal);
  }

  private static <F> String run(Plan<F, ?> plan, F facts, FactsBuilder local, String goal) {
    Turn turn = new Turn(local.build(), parseGoal(goal), new MonoTime(0), false);
    return plan.decide(facts, turn).stream()
        .filter(change ->
            plan.schedule(turn).wanted() && change.kind().isAllowedIn(AgentMode.of(turn.goal())))
        .map(ReconciliationPlansTest::format)
        .collect(Collectors.joining(", "));
  }

  private static ObservedServer parseServer(String name) {
    return switch (name) {
      case "primary" -> PrimaryBuilder.aPrimary().build();
      case "serves b" -> PrimaryBuilder.aPrimary().catchingUp("b_1", 1).build();
      case "standby" -> StandbyBuilder.aStandby().streamingFrom("a:5432", "b_1").build();
      case "detached" -> StandbyBuilder.aStandby().build();
      case "at 0/100" -> StandbyBuilder.aStandby().replayed(0x100).build();
      case "unsettled" -> StandbyBuilder.aStandby().unsettled().build();
      case "delayed" -> StandbyBuilder.aStandby().delayed().build();
      case "down" -> new ObservedServer.Down(false);
      case "absent" -> new ObservedServer.Absent();
      case "silent" -> new ObservedServer.Unresponsive("no answer");
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static Goal parseGoal(String name) {
    return switch (name) {
      case "managed" -> new Goal.Detached();
      case "be primary", "needs b" ->
          new Goal.BePrimary(
              new Epoch(1),
              PrimaryEpoch.Origin.PROMOTED,
              Timeline.FIRST,
              PrimaryBuilder.aPrimary().build().walEnd(),
              1,
              name.equals("needs b")
                  ? DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(Texts.node("b"), 1)))
                  : DurabilityRule.NONE_REQUIRED,
              1,
              false);
      case "be standby" ->
          new Goal.BeStandby(
              "a:5432",
              new SyncStandbyGrant(Texts.node("b"), 1),
              new MaxWalEndToFollow(Lineage.FIRST, Optional.empty()));
      case "follow source" -> new Goal.FollowSource(List.of("a:5432"), true);
      case "catch up" -> new Goal.CatchUp(Optional.empty());
      case "paused" -> new Goal.Paused(Goal.Paused.Serving.WRITES);
      case "paused standby" -> new Goal.Paused(Goal.Paused.Serving.READS);
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static Map<String, String> parse(String settings) {
    return Pattern.compile("(\\w+)=(\\w+)")
        .matcher(settings)
        .results()
        .collect(Collectors.toMap(m -> m.group(1), m -> m.group(2)));
  }

  private static String format(Change change) {
    return switch (change) {
      case SettingsChange.Report report -> "report " + report.byHand();
      case SettingsChange.DropProof _ -> "drop proof";
      case SettingsChange.Write write -> "write " + write.settings();
      case SettingsChange.Reload _ -> "reload";
      case AnalyzePlan.Recount recount -> "table " + recount.table().oid();
      case RepairPlan.Repair repair -> repair.kind().name();
      case UnloggedFilesPlan.Release release ->
          release.onPrimary() ? "reindex and release" : "release";
      case ReplayPlan.Step step -> step.name();
      default -> change.getClass().getSimpleName();
    };
  }
}
