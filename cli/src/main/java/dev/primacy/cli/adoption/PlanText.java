package dev.primacy.cli.adoption;

import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.NodeAdoptionPlan;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Stream;

/** Shows the plan of an adoption. A sentence that holds for several nodes is shown once. */
final class PlanText {

  private PlanText() {}

  /** The obstacles come last, where they stay on the screen. */
  static List<String> format(AdoptResponse answer) {
    return Stream.of(
            formatSection("Changes", answer, plan -> plan.getChangesList().stream()),
            formatSection(
                "Only after a later restart", answer, plan -> plan.getAfterRestartList().stream()),
            formatSection("Notes", answer, plan -> plan.getNotesList().stream()),
            formatObstacles(answer))
        .flatMap(List::stream)
        .toList();
  }

  static List<String> formatObstacles(AdoptResponse answer) {
    return formatSection(
        "Obstacles",
        answer,
        plan ->
            plan.getObstaclesList().stream()
                .map(
                    obstacle -> obstacle.getProblem() + "\n      remedy: " + obstacle.getRemedy()));
  }

  private static List<String> formatSection(
      String title, AdoptResponse answer, Function<NodeAdoptionPlan, Stream<String>> sentences) {
    Map<String, StringJoiner> nodesBySentence = new LinkedHashMap<>();
    for (NodeAdoptionPlan plan : answer.getPlansList()) {
      String place = plan.getNode().isEmpty() ? "cluster " + answer.getCluster() : plan.getNode();
      sentences
          .apply(plan)
          .map(sentence -> sentence.replace(" set CLUSTER ", " set " + answer.getCluster() + " "))
          .distinct()
          .forEach(sentence ->
              nodesBySentence.computeIfAbsent(sentence, _ -> new StringJoiner(", ")).add(place));
    }
    if (nodesBySentence.isEmpty()) {
      return List.of();
    }
    Map<String, List<String>> groups = new LinkedHashMap<>();
    nodesBySentence.forEach((sentence, nodes) ->
        groups.computeIfAbsent(nodes.toString(), _ -> new ArrayList<>()).add("    - " + sentence));
    List<String> lines = new ArrayList<>(List.of(title));
    groups.forEach((nodes, items) -> {
      lines.add("  " + nodes + ":");
      items.stream().flatMap(String::lines).forEach(lines::add);
    });
    lines.add("");
    return List.copyOf(lines);
  }
}
