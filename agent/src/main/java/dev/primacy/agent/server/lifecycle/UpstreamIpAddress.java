package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.reconciliation.ConninfoPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.TlsDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Keeps the upstream's IP address in {@code primary_conninfo}, so that the WAL receiver never looks
 * up a name. A receiver cannot be ended while it waits for a name server, and a failover waits for
 * its end: 10 s with the resolver's defaults. Also keeps the TLS options and TCP limits there up to
 * date.
 */
public final class UpstreamIpAddress
    implements Resource<Optional<ConninfoPlan.Facts>, ConninfoPlan.Write> {
  private static final String KEY = "hostaddr";

  private final LocalInstance instance;
  private final HostNames names;
  private volatile String ownNode = "";
  private volatile List<String> nodes = List.of();
  private String timeout = "";
  private MonoTime timeoutChangedAt = new MonoTime(0);

  public UpstreamIpAddress(LocalInstance instance, HostNames names) {
    this.instance = instance;
    this.names = names;
  }

  public void setOwnNode(NodeId node) {
    ownNode = node.name();
  }

  /**
   * Looks up all nodes early, because the name server may be down when one becomes the upstream.
   */
  public void setNodes(Map<String, String> addresses) {
    nodes = addresses.keySet().stream().sorted().toList();
    addresses.values().forEach(text -> Address.parse(text).ifPresent(names::prefetchIfUnknown));
  }

  /** Adds the address. If the name has none in time, the receiver has to look it up after all. */
  ConnInfo addAddress(ConnInfo conninfo, Address upstream) {
    return addHostAddress(
        conninfo,
        upstream,
        names.resolveNow(upstream).or(() -> names.getCachedAndRefresh(upstream)));
  }

  private static boolean verifiesCertificate(ConnInfo conninfo) {
    return TlsDirectory.VERIFY.equals(conninfo.parameters().get("sslmode"));
  }

  private static ConnInfo addHostAddress(
      ConnInfo conninfo, Address upstream, Optional<Address> ip) {
    return ip.filter(found -> !found.equals(upstream))
        .map(found -> conninfo.with(KEY, found.host()))
        .orElse(conninfo);
  }

  /**
   * Reads the file, not the loaded setting, so that the plan never undoes the first half of a
   * detachment.
   */
  @Override
  public Optional<ConninfoPlan.Facts> read(Turn turn) throws IOException, SQLException {
    if (turn.isPaused()) {
      return Optional.empty();
    }
    String text =
        instance.directory().readAutoConf().getValue(OwnedSettings.PRIMARY_CONNINFO).orElse("");
    Optional<Address> upstream =
        ConnInfo.parseUpstream(text).flatMap(u -> Address.parse(u.address()));
    if (upstream.isEmpty() || ConnInfo.hasSecret(text)) {
      return Optional.empty();
    }
    ConnInfo written = ConnInfo.parse(text);
    Map<String, String> limits = StandbyAttacher.buildTcpLimits(instance.config());
    if (!timeout.equals(limits.get(StandbyAttacher.TIMEOUT_KEY))) {
      timeout = Objects.requireNonNull(limits.get(StandbyAttacher.TIMEOUT_KEY));
      timeoutChangedAt = turn.now();
    }
    List<String> all = nodes;
    ConnInfo wanted =
        addHostAddress(written, upstream.get(), names.getCachedAndRefresh(upstream.get()))
            .withAll(instance.config().buildLibpqOptions(upstream.get()))
            .withAll(limits);
    return wanted.equals(written)
        ? Optional.empty()
        : Optional.of(
            new ConninfoPlan.Facts(
                wanted.format(),
                verifiesCertificate(wanted) && !verifiesCertificate(written),
                instance.config().hasClusterConfiguration()
                    && !timeout.equals(
                        written.parameters().getOrDefault(StandbyAttacher.TIMEOUT_KEY, timeout)),
                ConninfoPlan.isTurnOf(
                    all.indexOf(ownNode), all.size(), turn.now().since(timeoutChangedAt)),
                instance.readState().isStreaming()));
  }

  @Override
  public void apply(ConninfoPlan.Write change) throws IOException, SQLException {
    EffectOutcome _ =
        new SettingsWriter(instance)
            .writeAndReload(
                Map.of(OwnedSettings.PRIMARY_CONNINFO, change.conninfo()),
                Deadline.after(instance.config().times().observation()));
  }
}
