package dev.primacy.chaos;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchRule;
import dev.primacy.architecture.ModuleArrows;
import dev.primacy.architecture.WallClocks;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;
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
  @ValueSource(strings = {"core", "agent", "manager", "cli", "chaos"})
  void theProgramIsLookedAtAsAWhole(String module) {
    assertThat(PRODUCTION.stream().map(JavaClass::getPackageName))
        .anyMatch(name -> name.startsWith("dev.primacy." + module));
  }
}
