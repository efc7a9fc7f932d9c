package dev.primacy.metrics;

import static dev.primacy.metrics.Metric.Kind.GAUGE;
import static dev.primacy.metrics.Metric.Kind.LATENCY;
import static dev.primacy.metrics.Metric.Kind.WORK;

import java.util.List;

/**
 * The metrics that agents export. Each series also has the labels {@code cluster} and {@code node}.
 */
public enum AgentMetric implements Metric {
  SERVER_STATE(
      "primacy_agent_server_state",
      GAUGE,
      "1 for the server's current state, as the agent finds it: primary, standby, down,"
          + " unresponsive, absent or unusable.",
      "state"),
  REPORT_AGE(
      "primacy_agent_report_age_seconds",
      GAUGE,
      "The time since the agent last checked its server. It checks every 250 ms, and an idle"
          + " standby every 500 ms."),
  OBSERVATION(
      "primacy_agent_observation_seconds",
      LATENCY,
      "How long each of the agent's checks of the server and its files took."),
  EPOCH(
      "primacy_agent_promised_epoch",
      GAUGE,
      "The highest epoch (a number that rises with each change of primary) that the agent has accepted. The agent refuses the managers' commands from older epochs."),
  TIMELINE("primacy_agent_timeline", GAUGE, "The timeline of the server's WAL."),
  WAL_END(
      "primacy_agent_wal_end_bytes",
      GAUGE,
      "The LSN up to which the server's WAL is flushed, as a number."),
  WAL_REPLAYED(
      "primacy_agent_wal_replayed_bytes",
      GAUGE,
      "The LSN up to which a standby has replayed WAL, as a number; no series on a primary."),
  POSTGRES_VERSION(
      "primacy_agent_postgres_version",
      GAUGE,
      "1 for the version of the running PostgreSQL server.",
      "version"),
  CHECKSUM_FAILURES(
      "primacy_agent_checksum_failures",
      GAUGE,
      "How often the server has read a page with a wrong checksum since its last clone or repair."),
  DISK_FREE(
      "primacy_agent_disk_free_bytes",
      GAUGE,
      "The free space on a disk with the data, the WAL, a tablespace or the agent's state.",
      "content",
      "path"),
  DISK_SIZE(
      "primacy_agent_disk_size_bytes",
      GAUGE,
      "The size of a disk with the data, the WAL, a tablespace or the agent's state, without what is reserved for root.",
      "content",
      "path"),
  SLOT_KEPT(
      "primacy_agent_slot_kept_bytes",
      GAUGE,
      "How much WAL the server keeps for a replication slot.",
      "slot"),
  SLOT_SAFE(
      "primacy_agent_slot_safe_bytes",
      GAUGE,
      "How much more WAL may be written until a replication slot is lost; no series without a limit.",
      "slot"),
  SLOT_LOST(
      "primacy_agent_slot_lost",
      GAUGE,
      "1 if PostgreSQL has invalidated a replication slot; 0 otherwise.",
      "slot"),
  UPSTREAM_SILENT(
      "primacy_agent_upstream_silent_seconds",
      GAUGE,
      "The time since a standby last received a message from the node from which it streams."),
  COMMIT(
      "primacy_agent_commit_probe_seconds",
      LATENCY,
      "How long the agent's test commits on a primary took. There is about one per second, and it"
          + " waits only for the server's own disk."),
  COMMIT_WAIT(
      "primacy_agent_commit_probe_waiting_seconds",
      GAUGE,
      "How long the current test commit has been waiting; 0 while there is none."),
  ARCHIVE_WAITING_FILES(
      "primacy_agent_archive_waiting_files",
      GAUGE,
      "How many WAL files wait for the archiver; 0 on a server that does not archive."),
  ARCHIVE_WAITING_BYTES(
      "primacy_agent_archive_waiting_bytes",
      GAUGE,
      "The size of the WAL files that wait for the archiver."),
  ARCHIVE_DELAY(
      "primacy_agent_archive_delay_seconds",
      GAUGE,
      "How long the oldest WAL file has been waiting for the archiver; 0 while none waits."),
  ARCHIVE_FAILING(
      "primacy_agent_archive_failing_seconds",
      GAUGE,
      "How long the archiver has been failing on the same file; 0 while it is not failing."),
  ARCHIVE_SUCCESS_AGE(
      "primacy_agent_archive_success_age_seconds",
      GAUGE,
      "The time since the server last archived a file; no series if it has archived none since its"
          + " start. It grows on an idle database, so do not alert on it."),
  ARCHIVE_FETCH_AGE(
      "primacy_agent_archive_fetch_age_seconds",
      GAUGE,
      "The time since the agent last fetched an archived file as a test; no series before that."),
  CERTIFICATE(
      "primacy_agent_certificate_remaining_seconds",
      GAUGE,
      "How long the agent's certificate is still valid; negative after its end. No series without"
          + " TLS."),
  STREAM(
      "primacy_agent_stream_up",
      GAUGE,
      "1 while the agent is connected to a manager (its gRPC address); 0 while it reconnects.",
      "address"),
  PROBE(
      "primacy_agent_probe_seconds",
      LATENCY,
      "How long the agent's attempts to connect to another node took, which managers asked for. By"
          + " answer: answered, rejected, refused, reset, timed_out or mute (connected, but nothing"
          + " was sent).",
      "answer"),
  EFFECT(
      "primacy_agent_effect_seconds",
      WORK,
      "How long the agent's actions on the server took, by effect (start_detached, stop, promote,"
          + " rewind, clone and so on) and outcome (done, failed). `_count` says how many there"
          + " were.",
      "effect",
      "outcome"),
  EFFECT_RUNNING(
      "primacy_agent_effect_running_seconds",
      GAUGE,
      "How long the current action on the server has been running, by effect; no series while there"
          + " is none.",
      "effect"),
  TASK_FAILURES(
      "primacy_agent_task_failures",
      GAUGE,
      "How many runs in a row of a background task have failed; no series while it succeeds.",
      "task"),
  TASK_RUNNING(
      "primacy_agent_task_running_seconds",
      GAUGE,
      "How long the current run of a background task has lasted; no series below a second.",
      "task"),
  COPIED(
      "primacy_agent_copied_bytes",
      GAUGE,
      "How many bytes the current clone or rewind has copied; no series while there is none."),
  COPY_SIZE(
      "primacy_agent_copy_size_bytes",
      GAUGE,
      "How many bytes the current clone or rewind is expected to copy; no series while there is"
          + " none."),
  TROUBLE(
      "primacy_agent_trouble",
      GAUGE,
      "1 while `status` shows a problem of this node, for example a failed action, until one"
          + " succeeds; 0 otherwise."),
  ROLE_CHANGE_FAILED(
      "primacy_agent_on_role_change_failed",
      GAUGE,
      "1 if the last run of `on_role_change` failed or did not end in time; 0 otherwise."),
  CLONE_RETRIES_EXHAUSTED(
      "primacy_agent_clone_retries_exhausted",
      GAUGE,
      "1 while the agent no longer retries a clone by itself, because it failed too often; 0"
          + " otherwise.");

  private final String series;
  private final Kind kind;
  private final String meaning;
  // The label names, separated by spaces.
  private final String labels;

  AgentMetric(String series, Kind kind, String meaning, String... labels) {
    this.series = series;
    this.kind = kind;
    this.meaning = meaning;
    this.labels = String.join(" ", labels);
  }

  @Override
  public String seriesName() {
    return series;
  }

  @Override
  public Kind kind() {
    return kind;
  }

  @Override
  public Exporter exporter() {
    return Exporter.AGENT;
  }

  @Override
  public String helpText() {
    return meaning;
  }

  @Override
  public List<String> labels() {
    return labels.isEmpty() ? List.of() : List.of(labels.split(" ", -1));
  }
}
