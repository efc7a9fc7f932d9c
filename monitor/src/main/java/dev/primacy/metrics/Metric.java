package dev.primacy.metrics;

import java.util.List;

/**
 * A metric that managers or agents export to Prometheus. All metrics are listed in {@link
 * ManagerMetric} and {@link AgentMetric}; a process can export no others.
 */
public sealed interface Metric permits ManagerMetric, AgentMetric {

  /** The metric's name in Prometheus. A counter's name ends in {@code _total}. */
  String seriesName();

  Kind kind();

  /** The metric's own labels, in the order in which their values are given. */
  List<String> labels();

  /** The help text for operators: what the value means. */
  String helpText();

  /** Which processes export the metric. */
  Exporter exporter();

  /** The type of a metric, and the range of a histogram's buckets. */
  enum Kind {
    /** A value that is read when the metrics page is requested. */
    GAUGE,
    COUNTER,
    /** A histogram for durations of milliseconds. */
    LATENCY,
    /** A histogram for the durations of failovers and their phases. */
    PHASE,
    /** A histogram for work on a server, from a reload to a copy of all its data. */
    WORK
  }

  /** Which processes export a metric. */
  enum Exporter {
    /** Every manager exports its own view, so the values of two managers may differ. */
    EVERY_MANAGER,
    /**
     * Only the leading manager exports values of a cluster as a whole. So there is one value, or
     * none while there is no leader.
     */
    LEADING_MANAGER,
    AGENT
  }
}
