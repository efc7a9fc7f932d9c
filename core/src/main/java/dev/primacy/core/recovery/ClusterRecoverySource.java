package dev.primacy.core.recovery;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;

/**
 * One agent's report and its copy of the cluster's record, for managers that have lost that record.
 *
 * @param report the agent's last report
 * @param record the record that it kept with the last order that it accepted
 * @param orderedAt the wall-clock time of the first order that followed from that record, in
 *     milliseconds
 */
public record ClusterRecoverySource(AgentReport report, ClusterState record, long orderedAt) {

  public NodeId node() {
    return report.node();
  }
}
