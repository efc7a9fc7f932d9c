package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.id.Address;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.core.upkeep.Schedule;
import dev.primacy.core.upkeep.UpkeepRunner;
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
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the upstream's IP address in {@code primary_conninfo}, so that the WAL receiver never looks
 * up a name. A receiver cannot be ended while it waits for a name server, and a failover waits for
 * its end: 10 s with the resolver's defaults. Also keeps the TLS options there up to date.
 */
public final class UpstreamIpAddress {
  private static final String KEY = "hostaddr";
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final LocalInstance instance;
  private final HostNames names;

  public UpstreamIpAddress(LocalInstance instance, HostNames names) {
    this.instance = instance;
    this.names = names;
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

  /** Keeps a standby's connection string up to date. */
  public void addTo(UpkeepRunner upkeep) {
    upkeep.addCheck(
        turn -> Schedule.every(INTERVAL).onlyIf(turn.standby().isPresent()),
        _ -> instance.gate().run(ChangeKind.SETTINGS, this::refresh));
  }

  /**
   * Follows the name to a new address, but does not interrupt a stream for it. Only a stream that
   * is not verified yet, and should be, begins again. It reads the file, not the loaded setting, so
   * that it never undoes the first half of a detachment.
   */
  private void refresh() throws IOException, SQLException {
    String text =
        instance.directory().readAutoConf().getValue(OwnedSettings.PRIMARY_CONNINFO).orElse("");
    Optional<Address> upstream =
        ConnInfo.parseUpstream(text).flatMap(u -> Address.parse(u.address()));
    if (upstream.isEmpty() || ConnInfo.hasSecret(text)) {
      return;
    }
    ConnInfo written = ConnInfo.parse(text);
    ConnInfo wanted =
        addHostAddress(written, upstream.get(), names.getCachedAndRefresh(upstream.get()))
            .withAll(instance.config().buildLibpqOptions(upstream.get()));
    if (!wanted.equals(written)
        && ((verifiesCertificate(wanted) && !verifiesCertificate(written))
            || !instance.readState().isStreaming())) {
      EffectOutcome _ =
          new SettingsWriter(instance)
              .writeAndReload(
                  Map.of(OwnedSettings.PRIMARY_CONNINFO, wanted.format()),
                  Deadline.after(instance.config().times().observation()));
    }
  }
}
