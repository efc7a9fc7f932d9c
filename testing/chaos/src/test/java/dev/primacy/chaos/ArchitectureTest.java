package dev.primacy.chaos;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchRule;
import dev.primacy.agent.Agent;
import dev.primacy.agent.adoption.AdoptionPlan;
import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.architecture.ModuleArrows;
import dev.primacy.architecture.WallClocks;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.WallClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the rules for dependencies between modules, with all modules of the program on one class
 * path.
 */
final class ArchitectureTest {

  private static final JavaClasses PRODUCTION = ModuleArrows.production();

  static Stream<ArchRule> rules() {
    return Stream.concat(
        ModuleArrows.rules().stream(),
        Stream.of(
            WallClocks.rule(),
            ThreadRules.agentStartsNoThread(),
            ThreadRules.everyScheduleIsSupervised(),
            noClasses()
                .that()
                .resideOutsideOfPackages("dev.primacy.core..", "dev.primacy.api..")
                .and()
                .doNotBelongToAnyOf(AdoptionPlan.class) // it only collects actions and their words
                .should()
                .haveSimpleNameEndingWith("Plan")
                .because("a plan decides, and only core is kept free of I/O"),
            noClasses()
                .that()
                .resideInAPackage("dev.primacy.wire..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(
                    ClusterView.class, ServerFinding.class, Diagnostic.class, WallClock.class)
                .because("wire only converts, and judges nothing"),
            noClasses()
                .that()
                .resideInAPackage("dev.primacy.manager..")
                .and()
                .resideOutsideOfPackage("dev.primacy.manager.diagnostics..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(ServerFinding.Builder.class)
                .because("a manager's findings arise in its diagnostics"),
            noClasses()
                .that()
                .doNotBelongToAnyOf(ProgramRunner.class)
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(ProcessBuilder.class)
                .orShould()
                .callMethod(Runtime.class, "exec", String[].class),
            noClasses()
                .that()
                .doNotBelongToAnyOf(DurableFiles.class)
                .should()
                .accessField(StandardCopyOption.class, "ATOMIC_MOVE")));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void theProgramKeeps(ArchRule rule) {
    rule.check(PRODUCTION);
  }

  @ParameterizedTest
  @ValueSource(strings = {"core", "agent", "manager", "cli", "harness"})
  void theProgramIsLookedAtAsAWhole(String module) {
    assertThat(PRODUCTION.stream().map(JavaClass::getPackageName))
        .anyMatch(name -> name.startsWith("dev.primacy." + module));
  }

  @Test
  void eachSubjectOfTheAgentUsesOnlyThoseBelowItInThePackageInfo() throws IOException {
    List<String> subjects =
        Files.readAllLines(Path.of("../../agent/src/main/java/dev/primacy/agent/package-info.java"))
            .stream()
            .filter(line -> line.contains("<li>"))
            .map(line -> line.replaceFirst(".*<li>\\{@code (\\w+)}.*", "dev.primacy.agent.$1.."))
            .toList();
    List<String> above = new ArrayList<>(List.of("dev.primacy.agent"));
    for (String subject : subjects) {
      noClasses()
          .that()
          .resideInAPackage(subject)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(above.toArray(String[]::new))
          .check(PRODUCTION);
      above.add(subject);
    }
    noClasses()
        .that()
        .resideInAPackage("dev.primacy.agent..")
        .should()
        .resideOutsideOfPackages(above.toArray(String[]::new))
        .check(PRODUCTION);
  }

  @Test
  void noClassLiesBesideAgent() {
    assertThat(PRODUCTION.getPackage(Agent.class.getPackageName()).getClasses())
        .filteredOn(JavaClass::isTopLevelClass)
        .extracting(JavaClass::getSimpleName)
        .isSubsetOf("Agent", "package-info");
  }

  @Test
  void everyChangeOfAServerPassesTheGate() {
    ChangeRoutes routes =
        new ChangeRoutes(
            PRODUCTION,
            "ChangeGate",
            // They signal only their own children.
            "ProgramRunner",
            "ShellCommand",
            // The agent's own state, and scratch copies. The server reads none of them.
            "AgentStateFile",
            "LeaseFile",
            "ChecksumWatch",
            "KnownManagersFile",
            "LostSlotsFile",
            "NewerWalWatch",
            "ReceivedConfiguration",
            "TrialStart",
            "ParameterCheck",
            "BackupVerifier",
            "WalArchive",
            "TrialFetch",
            "ArchivedHistories",
            // It stops a backend through the gate, but must resume it in every mode.
            "StoppedBackends",
            // These commits begin through the gate, but may then wait for a standby for ever.
            "AcknowledgedCommitProbe",
            "EpochMarkerTable");
    assertThat(routes.findUngated(Agent.class)).isEmpty();
  }

  @Test
  void aCheckDoesNotChangeTheServer() {
    ChangeRoutes routes =
        new ChangeRoutes(
            PRODUCTION,
            "ProgramRunner",
            "ShellCommand",
            // They write only the agent's own state, and scratch copies.
            "ChecksumWatch",
            "WalArchive",
            "TrialFetch",
            "ArchivedHistories");
    Map<String, String> changing = new TreeMap<>();
    for (JavaClass type : PRODUCTION.that(resideInAPackage("dev.primacy.agent.."))) {
      routes.findAllFromLambdas(type, ReconciliationRunner.Check.class).stream()
          .findFirst()
          .ifPresent(route -> changing.put(type.getSimpleName(), route));
    }
    assertThat(changing)
        .as("a change needs a Plan (decision 0055), with these exceptions")
        .containsOnlyKeys(
            // Within one round, each reads again after a change, and the result decides the next.
            "SlotKeeper",
            "LogicalSlotWatch",
            "BacklogKeeper",
            "TimelineWatch",
            "CatalogReconciler",
            // Its rounds have their own thread, because they cannot wait for a turn of the loop.
            "CommitHoldWatch",
            // It writes only the state directory.
            "CancelledCommitWatch",
            // It runs the AnalyzePlan once for each database.
            "AutovacuumCounters",
            // It writes only the state directory. The host's settings bring that to the server.
            "TlsWatch");
    // The search would not find a check that is a class.
    assertThat(PRODUCTION.get(ReconciliationRunner.Check.class).getAllSubclasses()).isEmpty();
  }

  @Test
  void aSubjectChangesNothingWhileItReads() {
    ChangeRoutes routes = new ChangeRoutes(PRODUCTION, "ProgramRunner");
    assertThat(PRODUCTION.get(Resource.class).getAllSubclasses())
        .filteredOn(resideInAPackage("dev.primacy.agent.."))
        .isNotEmpty()
        .allSatisfy(subject -> assertThat(routes.findAll(subject.reflect(), "read")).isEmpty());
  }

  @Test
  void anObservationOnlyReads() {
    ChangeRoutes routes = new ChangeRoutes(PRODUCTION, "ProgramRunner");
    assertThat(routes.findAll(LocalPostgres.class, "observe")).isEmpty();
    assertThat(routes.findAll(LocalPostgres.class, "observeAndMaintain")).isNotEmpty();
  }
}
