package dev.primacy.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The table of modules: who may use whom, and who alone may use which library. */
public final class ModuleArrows {

  private static final String ROOT = "dev.primacy";

  // The build keeps it from core, api and client.
  private static final List<String> FOR_ALL = List.of("os");

  private static final List<Module> MODULES =
      List.of(
          module("core"),
          module("os"),
          module("tls"),
          module("ports", "tls"),
          module("certificates", "tls"),
          module("consensus", "core", "tls", "ports", "api", "wire").owning("log", "raft"),
          module("postgres", "core", "api"),
          module("monitor", "core", "api", "postgres"),
          module("api", "tls"),
          module("wire", "core", "api"),
          module("fencing", "core", "postgres", "monitor", "api", "wire"),
          module("metrics"),
          module("client", "api", "tls"),
          module(
              "agent",
              "ports",
              "client",
              "core",
              "postgres",
              "monitor",
              "fencing",
              "api",
              "wire",
              "metrics",
              "tls"),
          module(
              "manager",
              "ports",
              "core",
              "consensus",
              "monitor",
              "fencing",
              "api",
              "wire",
              "metrics",
              "tls"),
          module("pooler", "core", "api", "tls"),
          module("operatorclient", "core", "api", "tls"),
          module("localcluster", "core", "api", "wire", "postgres", "operatorclient", "tls"),
          module(
              "cli",
              "certificates",
              "ports",
              "core",
              "consensus",
              "postgres",
              "monitor",
              "fencing",
              "api",
              "wire",
              "metrics",
              "agent",
              "manager",
              "client",
              "pooler",
              "operatorclient",
              "localcluster",
              "tls"),
          module("acceptance", "core", "operatorclient", "localcluster"),
          module("simulation", "core"),
          module("harness", "core", "api", "certificates", "operatorclient", "localcluster", "tls"),
          module(
              "benchmarks",
              "harness",
              "cli",
              "client",
              "core",
              "api",
              "wire",
              "certificates",
              "operatorclient",
              "localcluster",
              "simulation",
              "tls"));

  private static final List<Library> LIBRARIES =
      List.of(
          new Library("Ratis", List.of("org.apache.ratis.."), List.of("consensus")),
          new Library(
              "JDBC",
              List.of("java.sql..", "javax.sql..", "org.postgresql.."),
              List.of(
                  "postgres",
                  "monitor",
                  "fencing",
                  "agent",
                  "client",
                  "localcluster",
                  "harness",
                  "benchmarks")),
          new Library(
              "gRPC",
              List.of("io.grpc.."),
              List.of(
                  "api",
                  "ports",
                  "wire",
                  "agent",
                  "manager",
                  "client",
                  "pooler",
                  "operatorclient",
                  "localcluster",
                  "cli",
                  "harness",
                  "benchmarks")),
          new Library(
              "protobuf",
              List.of("com.google.protobuf.."),
              List.of(
                  "consensus",
                  "log",
                  "raft",
                  "postgres",
                  "monitor",
                  "api",
                  "wire",
                  "fencing",
                  "agent",
                  "manager",
                  "client",
                  "pooler",
                  "operatorclient",
                  "localcluster",
                  "cli",
                  "harness",
                  "benchmarks")),
          new Library(
              "Micrometer", List.of("io.micrometer..", "io.prometheus.."), List.of("metrics")),
          new Library("Bouncy Castle", List.of("org.bouncycastle.."), List.of("certificates")),
          new Library("picocli", List.of("picocli.."), List.of("cli", "benchmarks")));

  private ModuleArrows() {}

  /** Everything of ours on the class path that is not a test. */
  public static JavaClasses production() {
    return new ClassFileImporter()
        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
        .withImportOption(location -> !location.contains("-tests.jar"))
        .importPackages(ROOT);
  }

  public static List<ArchRule> rules() {
    return rules(ROOT);
  }

  static List<ArchRule> rules(String root) {
    List<ArchRule> rules = new ArrayList<>();
    rules.add(everyClassBelongsToAModule(root));
    rules.add(packagesFormNoCircle(root));
    rules.add(noSafeguardIsSwitchedOff());
    MODULES.forEach(module -> rules.add(module.pointsDownwards(root)));
    LIBRARIES.forEach(library -> rules.add(library.staysWithItsUsers(root)));
    return rules;
  }

  private static ArchRule everyClassBelongsToAModule(String root) {
    return classes()
        .that()
        .resideInAPackage(root + "..")
        .should()
        .resideInAnyPackage(
            MODULES.stream()
                .flatMap(module -> module.packages.stream())
                .map(owned -> root + "." + owned + "..")
                .toArray(String[]::new))
        .as("every class belongs to a module of the table");
  }

  private static ArchRule noSafeguardIsSwitchedOff() {
    return noClasses()
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "a factory of Safeguards",
                access ->
                    access.getTargetOwner().isEquivalentTo(Safeguards.class)
                        && access.getName().equals("allBut")))
        .as("only tests switch a safeguard off");
  }

  private static ArchRule packagesFormNoCircle(String root) {
    return slices()
        .matching(root + ".(**)")
        .should()
        .beFreeOfCycles()
        .as("packages form no circle")
        .allowEmptyShould(true);
  }

  private static Module module(String name, String... uses) {
    return new Module(List.of(name), List.of(uses));
  }

  /**
   * @param packages the module's own name first, then packages of generated code that it owns
   */
  private record Module(List<String> packages, List<String> uses) {
    Module owning(String... generated) {
      return new Module(Stream.concat(packages.stream(), Stream.of(generated)).toList(), uses);
    }

    ArchRule pointsDownwards(String root) {
      String[] own =
          packages.stream().map(owned -> root + "." + owned + "..").toArray(String[]::new);
      String[] allowed =
          Stream.of(packages, uses, FOR_ALL)
              .flatMap(List::stream)
              .map(used -> root + "." + used + "..")
              .toArray(String[]::new);
      return noClasses()
          .that(resideInAnyPackage(own))
          .should()
          .dependOnClassesThat(resideInAPackage(root + "..").and(resideOutsideOfPackages(allowed)))
          .as(
              "%s uses %s"
                  .formatted(packages.getFirst(), uses.isEmpty() ? "no other module" : uses))
          .allowEmptyShould(true);
    }
  }

  private record Library(String name, List<String> packages, List<String> users) {
    ArchRule staysWithItsUsers(String root) {
      String[] at = users.stream().map(user -> root + "." + user + "..").toArray(String[]::new);
      return noClasses()
          .that(resideInAPackage(root + "..").and(resideOutsideOfPackages(at)))
          .should()
          .dependOnClassesThat(resideInAnyPackage(packages.toArray(String[]::new)))
          .as("%s is used by %s alone".formatted(name, users))
          .allowEmptyShould(true);
    }
  }
}
