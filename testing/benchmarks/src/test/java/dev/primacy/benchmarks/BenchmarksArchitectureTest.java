package dev.primacy.benchmarks;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import dev.primacy.architecture.ModuleArrows;
import dev.primacy.architecture.WallClocks;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the two modules that {@code ArchitectureTest} does not have on its class path. */
final class BenchmarksArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.primacy.benchmarks", "dev.primacy.simulation");

  static Stream<ArchRule> rules() {
    return Stream.concat(ModuleArrows.rules().stream(), Stream.of(WallClocks.rule()));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void theBenchmarksAndTheSimulatorKeep(ArchRule rule) {
    rule.check(CLASSES);
  }
}
