package dev.primacy.agent.config;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.WatchdogSettings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.tls.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The {@code agent} section of a host's configuration: the node, its managers and its PostgreSQL
 * server.
 *
 * @param managers the gRPC addresses of all managers
 * @param http address of the health and metrics pages
 * @param health another address, for the health checks alone
 * @param settings the node's settings that the agent reports to the managers
 * @param tls this agent's certificate; without it, no connection is secured
 * @param scratchDir where a backup is restored to verify it; empty for the data's own disk
 * @param backupCheck the operator's program that knows the backups; it need not exist
 */
public record AgentSettings(
    ClusterId cluster,
    NodeId node,
    List<Address> managers,
    Address http,
    Optional<HealthAddress> health,
    LocalServerSettings postgres,
    NodeSettings settings,
    Optional<TlsFiles> tls,
    Optional<RoleChangeCommand> onRoleChange,
    Optional<Path> scratchDir,
    Path backupCheck,
    Optional<WatchdogSettings> watchdog) {

  public AgentSettings {
    managers = List.copyOf(managers);
  }

  /** Returns these settings with the parameters, client rules and tags of {@code changed}. */
  public AgentSettings withReloadable(AgentSettings changed) {
    return new AgentSettings(
        cluster,
        node,
        managers,
        http,
        health,
        postgres.withReloadable(changed.postgres),
        settings.withTagsOf(changed.settings),
        tls,
        changed.onRoleChange,
        scratchDir,
        backupCheck,
        watchdog);
  }
}
