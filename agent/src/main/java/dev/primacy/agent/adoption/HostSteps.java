package dev.primacy.agent.adoption;

import dev.primacy.agent.adoption.othertools.OtherTools;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.util.List;

/** Lists the steps that every host takes, also one whose data are missing or discarded. */
final class HostSteps {
  private HostSteps() {}

  static List<HostStep> all() {
    return List.of(HostSteps::checkOtherTools, new DiskStep(), new SystemdStep());
  }

  private static void checkOtherTools(LocalServerSettings config, AdoptionPlan plan) {
    OtherTools tools = new OtherTools(config.dataDir());
    tools.find().forEach(tool -> plan.addObstacle(tool.problem(), tool.remedy()));
    tools.describeManualCheck().ifPresent(plan::addNote);
  }
}
