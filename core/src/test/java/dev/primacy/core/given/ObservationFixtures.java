package dev.primacy.core.given;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Builds what the nodes' agents have reported, and how long ago; by default, just now. */
public final class ObservationFixtures {

  private static final MonoTime ASKED = new MonoTime(0);

  private final SortedMap<NodeId, Draft> drafts = new TreeMap<>();

  private static final class Draft {
    NodeSettings settings;
    final MemoryBuilder memory = MemoryBuilder.aMemory().accepted(1, 1, 1);
    final FactsBuilder facts;
    long silentMillis;
    boolean duplicate;
    boolean setBack;
    boolean reconnected;
    boolean unheard;
    Optional<VolumeSample> volume = Optional.empty();
    long volumeMillisAgo;
    long unenrolledMillis;
    Optional<Answer> probed = Optional.empty();
    final SortedMap<NodeId, Answer> asked = new TreeMap<>();

    Draft(NodeSettings settings, FactsBuilder facts) {
      this.settings = settings;
      this.facts = facts;
    }
  }

  void add(String name, ObservedServer server) {
    drafts.put(
        Texts.node(name),
        new Draft(
            NodeSettings.forAddress(ClusterBuilder.address(name)), FactsBuilder.facts(server)));
  }

  void settings(String name, NodeSettings settings) {
    draft(name).settings = settings;
  }

  void facts(String name, Consumer<FactsBuilder> change) {
    change.accept(draft(name).facts);
    silent(name, 0);
  }

  void memory(String name, Consumer<MemoryBuilder> change) {
    change.accept(draft(name).memory);
    silent(name, 0);
  }

  void silent(String name, long millis) {
    draft(name).silentMillis = millis;
  }

  void duplicate(String name) {
    draft(name).duplicate = true;
  }

  void setBack(String name) {
    draft(name).setBack = true;
  }

  void reconnected(String name) {
    draft(name).reconnected = true;
  }

  void slowVolume(String name, Duration write, Duration stalled, long millisAgo) {
    draft(name).volume =
        Optional.of(
            new VolumeSample(
                "data", "/pg", write, stalled, Optional.empty(), Optional.empty(), stalled));
    draft(name).volumeMillisAgo = millisAgo;
  }

  void unheard(String name) {
    draft(name).unheard = true;
  }

  void unenrolledFor(String name, long millis) {
    memory(name, MemoryBuilder::unenrolled);
    draft(name).unenrolledMillis = millis;
  }

  void probed(String name, Answer answer) {
    draft(name).probed = Optional.of(answer);
  }

  void asked(String name, String by, Answer answer) {
    draft(name).asked.put(Texts.node(by), answer);
  }

  public AgentReport report(String name) {
    Draft draft = draft(name);
    return new AgentReport(
        Texts.node(name),
        draft.settings,
        new Incarnation(1, draft.facts.build().incarnation()),
        draft.memory.build(),
        draft.facts.build(),
        ASKED);
  }

  SortedMap<NodeId, NodeObservations> at(MonoTime now) {
    SortedMap<NodeId, NodeObservations> observationsByNode = new TreeMap<>();
    drafts.forEach((id, draft) -> {
      AgentReport report = report(id.name());
      NodeObservations observations = NodeObservations.NOTHING;
      if (draft.unheard) {
        observationsByNode.put(id, observations);
        return;
      }
      if (draft.duplicate) {
        observations = observations.withConnection(true, true);
      }
      if (draft.setBack) {
        observations =
            observations.withReport(promisedMore(report), now.minusMillis(draft.silentMillis));
      }
      if (draft.unenrolledMillis > 0) {
        observations = observations.withReport(report, now.minusMillis(draft.unenrolledMillis));
      }
      observations = observations.withReport(report, now.minusMillis(draft.silentMillis));
      if (draft.volume.isPresent()) {
        observations =
            observations.withVolumes(
                List.of(draft.volume.get()),
                now.minusMillis(draft.volumeMillisAgo),
                Policy.Times.SHORT);
      }
      if (draft.probed.isPresent()) {
        observations =
            observations.withProbe(new ProbeResult(new ManagerId("m1"), draft.probed.get(), now));
      }
      for (Map.Entry<NodeId, Answer> asked : draft.asked.entrySet()) {
        observations =
            observations.withPeerAnswer(
                asked.getKey(), new ProbeResult.Asked(asked.getValue(), now));
      }
      observationsByNode.put(
          id, draft.reconnected ? observations.withConnection(true, false) : observations);
    });
    return observationsByNode;
  }

  /** Returns a report from before the agent's host was restored to an older state. */
  private static AgentReport promisedMore(AgentReport report) {
    AgentMemory memory = MemoryBuilder.aMemory().accepted(99, 1, 1).build();
    return new AgentReport(
        report.node(),
        report.settings(),
        report.incarnation(),
        memory,
        report.facts(),
        report.asked());
  }

  private Draft draft(String name) {
    Draft draft = drafts.get(Texts.node(name));
    if (draft == null) {
      throw new IllegalStateException("nobody is called " + name);
    }
    return draft;
  }
}
