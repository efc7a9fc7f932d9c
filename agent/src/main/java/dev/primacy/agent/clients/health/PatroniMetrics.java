package dev.primacy.agent.clients.health;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives Patroni's metrics from a {@link PatroniNode}'s description. An unknown value is 0. */
final class PatroniMetrics {
  private final StringBuilder page = new StringBuilder();
  private final JsonObject node;

  private PatroniMetrics(JsonObject node) {
    this.node = node;
  }

  static String format(JsonObject node) {
    return new PatroniMetrics(node).formatAll();
  }

  private String formatAll() {
    add("version", find("patroni.version").orElseThrow().replace('.', '0'));
    addFlag("postgres_running", "state", "running");
    addRole("master", "primary"); // before Patroni 4
    Stream.of("primary", "replica", "standby_leader").forEach(role -> addRole(role, role));
    Stream.of(
            "sync_standby", "quorum_standby", "cluster_unlocked", "pending_restart", "xlog.paused")
        .forEach(field -> addFlag(field, field, "true"));
    addFlag("is_paused", "pause", "true");
    addFlag("postgres_streaming", "replication_state", "streaming");
    addFlag("postgres_in_archive_recovery", "replication_state", "in archive recovery");
    Stream.of("xlog.location", "xlog.received_location", "xlog.replayed_location", "dcs_last_seen")
        .forEach(field -> add(field, find(field).orElse("0")));
    Stream.of("server_version", "timeline")
        .forEach(field -> add("postgres_" + field, find(field).orElse("0")));
    Stream.of("postmaster_start_time", "xlog.replayed_timestamp")
        .forEach(field -> add(field, find(field).map(PatroniMetrics::toSeconds).orElse("0")));
    return page.toString();
  }

  private static String toSeconds(String time) {
    return Long.toString(OffsetDateTime.parse(time.replace(' ', 'T')).toEpochSecond());
  }

  private Optional<String> find(String path) {
    Optional<JsonElement> found = Optional.of(node);
    for (String key : path.split("\\.", -1)) {
      found = found.map(parent -> parent.getAsJsonObject().get(key));
    }
    return found.filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString);
  }

  /**
   * Alerts add up these flags to find a cluster without a leader, so only a running server counts.
   */
  private void addRole(String name, String role) {
    add(name, has("state", "running") && has("role", role) ? "1" : "0");
  }

  private boolean has(String field, String value) {
    return find(field).equals(Optional.of(value));
  }

  private void addFlag(String name, String field, String value) {
    add(name, has(field, value) ? "1" : "0");
  }

  private void add(String name, String value) {
    page.append(
        "patroni_%s{scope=\"%s\",name=\"%s\"} %s\n"
            .formatted(
                name.replace('.', '_'),
                find("patroni.scope").orElseThrow(),
                find("patroni.name").orElseThrow(),
                value));
  }
}
