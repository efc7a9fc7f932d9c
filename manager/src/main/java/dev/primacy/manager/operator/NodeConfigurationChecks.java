package dev.primacy.manager.operator;

import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.KeyAdvice;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What the nodes' own PostgreSQL says about a proposed configuration.
 *
 * @param problems why nodes cannot use it
 * @param warnings what the operator must confirm
 * @param notes what else the operator should know
 * @param unreachedSources the new hosts of the other site to which nodes cannot log in
 * @param silentNodes the nodes that have not checked it
 */
record NodeConfigurationChecks(
    List<String> problems,
    List<String> warnings,
    List<String> notes,
    List<String> unreachedSources,
    List<String> silentNodes) {

  static NodeConfigurationChecks of(
      ClusterView view, ClusterConfiguration next, AgentStreams agents) {
    ClusterState state = view.state();
    if (next.postgres().equals(state.configuration().postgres())) {
      return new NodeConfigurationChecks(List.of(), List.of(), List.of(), List.of(), List.of());
    }
    Set<NodeId> connected = agents.listConnectedNodes(state.id());
    List<NodeId> asked =
        state.nodes().ids().stream()
            .filter(node -> connected.contains(node) && view.findReportEvenIfLate(node).isPresent())
            .toList();
    List<Optional<ConfigurationChecked>> found =
        agents.questions().requestCheck(state.id(), asked, next);
    SortedMap<NodeId, ConfigurationChecked> answers = new TreeMap<>();
    asked.forEach(
        node -> found.get(asked.indexOf(node)).ifPresent(answer -> answers.put(node, answer)));
    if (answers.isEmpty() && !asked.isEmpty()) {
      return new NodeConfigurationChecks(
          List.of("no node has checked the change in time; repeat the command"),
          List.of(),
          List.of(),
          List.of(),
          List.of());
    }

    List<String> notes = new ArrayList<>(groupByText(answers, a -> a.getOverriddenList().stream()));
    notes.addAll(
        groupByText(
            answers,
            a ->
                Stream.of(String.join(", ", a.getNeedsRestartList()))
                    .filter(names -> !names.isEmpty() && state.isManaged())
                    .map(names ->
                        "a restart is needed for %s: primacy restart %s --rolling"
                            .formatted(names, state.id()))));
    List<String> silent =
        state.nodes().ids().stream()
            .filter(node -> !answers.containsKey(node))
            .map(NodeId::name)
            .toList();
    silent.forEach(node ->
        notes.add(node + " does not answer; it checks and applies the change when it is back"));
    Optional<String> senders =
        KeyAdvice.adviseOnWalSenders(next.postgres().parameters(), state.nodes().size() - 1);
    senders.ifPresent(advice -> notes.add("max_wal_senders " + advice));
    if (state.nodes().size() == 0) {
      notes.add(
          "there is no node yet whose PostgreSQL could check this; each one does when it joins");
    }
    return new NodeConfigurationChecks(
        groupByText(answers, a -> a.getProblemsList().stream()),
        groupByText(
            answers,
            a ->
                Stream.of(
                        "these lines replace the default, which admits clients from the networks that the server is on: a client needs a line here or in the host's file to log in")
                    .filter(_ -> a.getLosesDefaultRule())),
        notes,
        groupByText(answers, a -> a.getUnreachedSourcesList().stream()),
        silent);
  }

  /** Returns each text once, with all nodes that have said it. */
  private static List<String> groupByText(
      SortedMap<NodeId, ConfigurationChecked> answers,
      Function<ConfigurationChecked, Stream<String>> texts) {
    Map<String, StringJoiner> nodes = new LinkedHashMap<>();
    answers.forEach((node, answer) ->
        texts
            .apply(answer)
            .forEach(
                text -> nodes.computeIfAbsent(text, _ -> new StringJoiner(", ")).add(node.name())));
    return nodes.entrySet().stream()
        .map(said -> "on " + said.getValue() + ": " + said.getKey())
        .toList();
  }
}
