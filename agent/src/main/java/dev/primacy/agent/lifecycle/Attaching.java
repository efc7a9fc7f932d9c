package dev.primacy.agent.lifecycle;

import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.node.LocalEffect.Attach;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.WalEnd;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.datadir.StandbyNote;
import dev.primacy.postgres.wal.TwinTimelines;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Makes a standby stream WAL from the primary, by setting {@code primary_conninfo}. It is done once
 * the server has loaded the new upstream. It does not wait for the connection, because that would
 * delay the agent's next order; later observations show it.
 */
public final class Attaching {

  private final LocalInstance instance;
  private final UpstreamIpAddress ipAddress;

  public Attaching(LocalInstance instance, UpstreamIpAddress ipAddress) {
    this.ipAddress = ipAddress;
    this.instance = instance;
  }

  public EffectOutcome run(Attach order, IncarnationObservations notes, Deadline deadline)
      throws SQLException, IOException {
    Optional<Address> upstream = Address.parse(order.upstream().address());
    if (upstream.isEmpty()) {
      return EffectOutcome.failed(
          "'" + order.upstream().address() + "' is not an address of the form host:port");
    }
    Optional<Postmaster> running = instance.postmaster();
    Optional<Position> closedEnd = running.flatMap(notes::closedEnd);
    if (running.isPresent() && closedEnd.isPresent()) {
      List<Path> files = unreached(order, closedEnd);
      return files.isEmpty()
          ? withoutSession(order, upstream.get(), running.get(), closedEnd.get())
          : new InterruptedPromotion(instance).forget(files, deadline);
    }
    ServerState state = instance.state();
    if (!state.inRecovery()) {
      return EffectOutcome.failed("the server runs as a primary");
    }
    SplitRecord record = new SplitRecord(instance);
    Optional<Position> split = record.find(notes, state);
    if (split.isPresent()) {
      return record
          .remove(split.get(), deadline)
          .then(() ->
              EffectOutcome.failed(
                  "the last record of its WAL was incomplete; PostgreSQL starts again without it"));
    }
    Optional<Lsn> settled = notes.settledEnd(state);
    List<Path> files =
        settled.isEmpty()
            ? List.of()
            : unreached(order, WalEnd.at(instance.directory(), settled.get(), state));
    if (!files.isEmpty()) {
      return new InterruptedPromotion(instance).forget(files, deadline);
    }
    instance.directory().writeToken(order.token());
    new StandbyNote(instance.directory()).put();
    Optional<Position> held = WalEnd.at(instance.directory(), state.replayed(), state);
    if (held.isPresent()) {
      new WalEndAtFollow(instance.directory()).note(held.get());
    }
    SortedMap<String, String> settings =
        settings(ipAddress.addTo(conninfo(order, upstream.get()), upstream.get()));
    if (!state.settings().primaryConninfo().equals(settings.get(OwnedSettings.PRIMARY_CONNINFO))) {
      notes.forgetEnd();
    }
    return new OwnedSettings(instance).put(settings, deadline);
  }

  private List<Path> unreached(Attach order, Optional<Position> end) throws IOException {
    return end.isEmpty()
        ? List.of()
        : new TwinTimelines(instance.directory().history())
            .unreached(end.get().timeline().number(), order.lineage());
  }

  /** Attaches a standby that accepts no sessions before it has heard from its primary. */
  private EffectOutcome withoutSession(
      Attach order, Address upstream, Postmaster postmaster, Position end) throws IOException {
    instance.directory().writeToken(order.token());
    new StandbyNote(instance.directory()).put();
    new WalEndAtFollow(instance.directory()).note(end);
    new OwnedSettings(instance).write(settings(conninfo(order, upstream)));
    return EffectOutcome.doneIf(postmaster.signal(Libc.SIGHUP), "the server has ended");
  }

  private SortedMap<String, String> settings(ConnInfo conninfo) throws IOException {
    SortedMap<String, String> settings =
        OwnedSettings.detached(instance.config(), instance.directory().majorVersion());
    settings.put(OwnedSettings.PRIMARY_CONNINFO, conninfo.text());
    return settings;
  }

  private ConnInfo conninfo(Attach order, Address upstream) {
    Map<String, String> words = new LinkedHashMap<>();
    words.put("host", upstream.host());
    words.put("port", Integer.toString(upstream.port()));
    words.put("user", instance.config().replication().user());
    words.put("passfile", instance.config().passFile().toString());
    words.put("application_name", order.upstream().applicationName());
    words.put("gssencmode", "disable"); // saves a round trip if Kerberos is installed

    return new ConnInfo(words);
  }
}
