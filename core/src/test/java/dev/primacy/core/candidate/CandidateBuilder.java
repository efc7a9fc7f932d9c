package dev.primacy.core.candidate;

import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;

/** Builds failover candidates; by default, each is evidence for everything. */
final class CandidateBuilder {

  private final NodeId node;
  private long highestVoidGrant;

  CandidateBuilder(NodeId node) {
    this.node = node;
  }

  static CandidateBuilder candidate(String name) {
    return new CandidateBuilder(Texts.node(name));
  }

  CandidateBuilder forgetting(long grant) {
    highestVoidGrant = grant;
    return this;
  }

  FailoverCandidate build(ObservedServer.Standby standby) {
    return new FailoverCandidate(
        node,
        standby.end(),
        standby.end(),
        standby.lineage(),
        standby.replayed(),
        standby.marker(),
        MemoryBuilder.aMemory().highestVoidGrant(highestVoidGrant).build(),
        false,
        0);
  }
}
