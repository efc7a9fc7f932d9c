package dev.primacy.manager.agents;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Remembers the agents that were refused, so that the status can show them. */
final class RefusedAgents {

  // An agent with foreign data exits, so its refusal is remembered for long. A replaced agent
  // reconnects for as long as it runs, which renews its entry.
  private static final Duration FOREIGN_AGENT_TTL = Duration.ofDays(1);
  private static final Duration REPLACED_AGENT_TTL = Duration.ofSeconds(10);
  private static final int MAX_AGENTS = 100;

  private record Refused(AgentStreams.Key agent, Diagnostic reason, boolean isForeign) {}

  private final Map<Refused, Deadline> shownUntil = new LinkedHashMap<>();

  synchronized void addForeign(AgentStreams.Key agent, Diagnostic reason) {
    shownUntil.keySet().removeIf(each -> each.isForeign() && each.agent().equals(agent));
    boolean _ = add(new Refused(agent, reason, true), FOREIGN_AGENT_TTL);
  }

  /** Returns whether this refusal is news. */
  synchronized boolean addReplaced(AgentStreams.Key agent, Diagnostic reason) {
    return add(new Refused(agent, reason, false), REPLACED_AGENT_TTL);
  }

  private boolean add(Refused refused, Duration time) {
    shownUntil.values().removeIf(Deadline::hasPassed);
    return shownUntil.size() < MAX_AGENTS && shownUntil.put(refused, Deadline.after(time)) == null;
  }

  synchronized List<Diagnostic> listProblems(ClusterState state) {
    shownUntil.values().removeIf(Deadline::hasPassed);
    shownUntil
        .keySet()
        .removeIf(each ->
            each.isForeign()
                && each.agent().cluster().equals(state.id())
                && (state.isObserved() || state.nodes().find(each.agent().node()).isPresent()));
    return shownUntil.keySet().stream()
        .filter(each -> each.agent().cluster().equals(state.id()))
        .map(Refused::reason)
        .toList();
  }
}
