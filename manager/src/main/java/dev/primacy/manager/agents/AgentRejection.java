package dev.primacy.manager.agents;

import static dev.primacy.manager.diagnostics.DiagnosticCode.AGENT_REFUSED;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.tls.CertificateHolder;
import java.util.List;
import java.util.OptionalLong;

/**
 * Writes the messages that tell an agent why a manager rejects it. Each says what is wrong, where,
 * and what to do.
 */
final class AgentRejection {

  private AgentRejection() {}

  static String describeUnknownCluster(AgentStreams.Key key) {
    return "there is no cluster '%s'; correct agent.cluster, or run: primacy cluster create %s"
        .formatted(key.cluster(), key.cluster());
  }

  static String describeDeletedCluster(AgentStreams.Key key) {
    return ("node %s belongs to a cluster '%s' that was deleted; its data are untouched, and it is"
            + " not managed and has no failover. To stop this agent: systemctl disable --now"
            + " primacy-agent. To join a new cluster, give it an empty agent.state_dir; the"
            + " data can stay if that cluster is made by: primacy cluster create NAME --adopt")
        .formatted(key.node(), key.cluster());
  }

  static String describeWrongCertificate(AgentStreams.Key key, CertificateHolder caller) {
    return "this is the certificate of %s; node %s of cluster %s needs its own: primacy cert issue"
        .formatted(caller, key.node(), key.cluster());
  }

  /**
   * @param address the address of the other agent's server
   */
  static String describeClaimedNode(AgentStreams.Key key, String address) {
    return ("node %s of cluster %s is served by another agent, for the server at %s;"
            + " nothing was changed; give this agent another name (agent.node), or stop the other agent")
        .formatted(key.node(), key.cluster(), address);
  }

  static Diagnostic describeReplacedHost(AgentReport report, String host, ClusterState state) {
    return AGENT_REFUSED.createFor(
        report.node().name(),
        "%s at %s was replaced: a newer host has joined under this name, at %s. The cluster ignores the old host, %s"
            .formatted(
                report.node(),
                host,
                state.nodes().find(report.node()).orElseThrow().settings().address(),
                report.memory().managesServer()
                    ? "whose agent keeps its PostgreSQL stopped and its data untouched"
                    : "whose PostgreSQL is only observed, so stop it yourself"),
        "on the old host: systemctl disable --now primacy-agent; to use it again, see /usr/share/primacy/docs/guides/hosts.md");
  }

  static Diagnostic describeDuplicateAgents(NodeId node, List<AgentStream> streams) {
    return AGENT_REFUSED.createFor(
        node.name(),
        "%s has two agents, for the servers at %s, so it is not managed and has no failover"
            .formatted(
                node,
                LogLine.joinWithAnd(streams.stream().map(AgentStream::describeHost).toList())),
        "on the host that is a copy: systemctl disable --now primacy-agent");
  }

  static String describeForeignData(AgentStreams.Key key, AgentReport report, OptionalLong wanted) {
    String found = Long.toUnsignedString(report.facts().systemId().orElse(0));
    String theirs =
        wanted.isPresent()
            ? "that of %s is %s".formatted(key.cluster(), Long.toUnsignedString(wanted.getAsLong()))
            : "%s has none yet and starts in an empty directory".formatted(key.cluster());
    return ("the data directory belongs to another cluster: its system identifier is %s, %s;"
            + " nothing was changed; name an empty directory (agent.postgres.data_dir), or its own cluster (agent.cluster). To take this database over, %s")
        .formatted(
            found,
            theirs,
            wanted.isPresent()
                ? "give it a cluster of its own: primacy cluster create NAME --adopt"
                : "start this agent again after: primacy cluster delete %1$s; primacy cluster create %1$s --adopt"
                    .formatted(key.cluster()));
  }
}
