package dev.primacy.chaos;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.lang.ArchRule;
import dev.primacy.os.TaskSupervisor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.regex.Pattern;

/** The rules that keep background work under the {@link TaskSupervisor}. */
final class ThreadRules {

  private static final Pattern STARTS_THREAD =
      Pattern.compile(
          "java.lang.Thread.(<init>|of.*|startVirtualThread)\\(.*|java.util.Timer.*|java.util.concurrent.(Executors|ForkJoinPool|\\w*ThreadPoolExecutor).*"
              + "|java.util.concurrent.CompletableFuture.(delayedExecutor.*|\\w+Async\\((?!.*Executor).*)");

  private ThreadRules() {}

  /** The exceptions are the control thread, and probes, of which a manager runs hundreds. */
  static ArchRule agentStartsNoThread() {
    return noClasses()
        .that()
        .resideInAnyPackage(
            "dev.primacy.agent..",
            "dev.primacy.postgres..",
            "dev.primacy.monitor..",
            "dev.primacy.fencing..")
        .and()
        .haveNameNotMatching(".*\\.(Prober|ConnectionProbe)")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "a thread is started without TaskSupervisor",
                access ->
                    STARTS_THREAD.matcher(access.getTarget().getFullName()).matches()
                        && !(access.getOriginOwner().getSimpleName().equals("Agent")
                            && access.getName().equals("ofPlatform"))));
  }

  static ArchRule everyScheduleIsSupervised() {
    return noClasses()
        .that()
        .resideOutsideOfPackages("dev.primacy.os..", "dev.primacy.client..")
        .should()
        .dependOnClassesThat()
        .areAssignableTo(ScheduledExecutorService.class)
        .andShould()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "work is scheduled", access -> access.getName().startsWith("schedule")))
        .because("an exception would end the schedule silently; use BackgroundTask");
  }
}
