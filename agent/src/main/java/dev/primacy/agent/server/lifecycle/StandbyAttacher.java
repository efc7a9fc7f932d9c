package dev.primacy.agent.server.lifecycle;

import dev.primacy.api.TcpLimits;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.id.Address;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.wal.DuplicateTimelines;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Makes a standby stream WAL from its upstream, by setting {@code primary_conninfo}. It is done
 * once the server has loaded the new upstream. It does not wait for the connection, because that
 * would delay the agent's next order; later observations show it.
 */
public record StandbyAttacher(
    LocalInstance instance, UpstreamIpAddress ipAddress, Optional<String> slot) {

  static final String TIMEOUT_KEY = "tcp_user_timeout";

  public EffectOutcome attach(
      Attach effect, IncarnationObservations observations, Deadline deadline)
      throws SQLException, IOException {
    Optional<Address> upstream = Address.parse(effect.upstream().address());
    if (effect.upstream().equals(ObservedServer.Upstream.ARCHIVE)) {
      if (new SourceArchive(instance).buildSettings(effect.upstream()).isEmpty()) {
        return EffectOutcome.failed(
            "this node does not use a configuration with backup.restore_command yet");
      }
    } else if (upstream.isEmpty()) {
      return EffectOutcome.failed(
          "'" + effect.upstream().address() + "' is not an address of the form host:port");
    }
    Optional<Postmaster> running = instance.findPostmaster();
    Optional<Position> closedEnd = running.flatMap(observations::findClosedStandbyWalEnd);
    if (running.isPresent() && closedEnd.isPresent()) {
      List<Path> files = findUnreachedHistoryFiles(effect, closedEnd);
      return files.isEmpty()
          ? attachWithoutSession(effect, upstream, running.get(), closedEnd.get())
          : new InterruptedPromotion(instance).stopAndDeleteHistoryFiles(files, deadline);
    }
    ServerState state = instance.readState();
    if (!state.inRecovery()) {
      return EffectOutcome.failed("the server runs as a primary");
    }
    IncompleteWalRecordRemover record = new IncompleteWalRecordRemover(instance);
    // A primary that still writes this timeline sends the rest of the record.
    Optional<Position> split =
        record
            .find(observations, state)
            .filter(end -> !end.timeline().equals(effect.lineage().current()));
    if (split.isPresent()) {
      return record
          .remove(split.get(), deadline)
          .then(() ->
              EffectOutcome.failed(
                  "the last record of its WAL was incomplete; PostgreSQL starts again without it"));
    }
    Optional<Lsn> settled = observations.findFinalWalEnd(state);
    List<Path> files =
        settled.isEmpty()
            ? List.of()
            : findUnreachedHistoryFiles(
                effect, WalEndFinder.findEndUpTo(instance.directory(), settled.get(), state));
    if (!files.isEmpty()) {
      return new InterruptedPromotion(instance).stopAndDeleteHistoryFiles(files, deadline);
    }
    writeStateFiles(effect);
    Optional<Position> held =
        WalEndFinder.findEndUpTo(instance.directory(), state.replayed(), state);
    if (held.isPresent()) {
      new WalEndAtFollow(instance.directory()).record(held.get());
    }
    SortedMap<String, String> settings =
        buildSettings(
            effect,
            upstream.isEmpty()
                ? ""
                : ipAddress
                    .addAddress(buildConninfo(effect, upstream.get()), upstream.get())
                    .format());
    effect
        .upstream()
        .chooseSlot(slot)
        .ifPresent(name -> settings.put(OwnedSettings.PRIMARY_SLOT, name));
    if (upstream.isEmpty()
        || !state
            .settings()
            .primaryConninfo()
            .equals(settings.get(OwnedSettings.PRIMARY_CONNINFO))) {
      observations.forgetWalEnd();
    }
    return new SettingsWriter(instance).writeAndReload(settings, deadline);
  }

  private List<Path> findUnreachedHistoryFiles(Attach effect, Optional<Position> end)
      throws IOException {
    return end.isEmpty()
        ? List.of()
        : new DuplicateTimelines(instance.directory().historyFiles())
            .listUnreachedHistoryFiles(end.get().timeline().number(), effect.lineage());
  }

  /** Attaches a standby that accepts no sessions before it has heard from its primary. */
  private EffectOutcome attachWithoutSession(
      Attach effect, Optional<Address> upstream, Postmaster postmaster, Position end)
      throws IOException {
    writeStateFiles(effect);
    new WalEndAtFollow(instance.directory()).record(end);
    new SettingsWriter(instance)
        .write(
            buildSettings(
                effect, upstream.isEmpty() ? "" : buildConninfo(effect, upstream.get()).format()));
    return EffectOutcome.doneIf(SettingsWriter.reload(postmaster), "the server has exited");
  }

  private void writeStateFiles(Attach effect) throws IOException {
    DataDirectory directory = instance.directory();
    boolean followsOtherSite = effect.upstream().isOfStandbyCluster();
    directory.writeToken(effect.token());
    if (!effect.upstream().isForCatchUp()) {
      directory.historyFiles().setOfOtherSite(followsOtherSite);
    }
    // The other site's timeline may have no ID yet. It is noted when the server reaches it.
    new StandbyMarkerFile(directory)
        .write(
            followsOtherSite
                ? directory.historyFiles().readNewestLineage().current()
                : effect.lineage().current());
  }

  private SortedMap<String, String> buildSettings(Attach effect, String conninfo)
      throws IOException {
    SortedMap<String, String> settings = OwnedSettings.buildDetachedSettings(instance.config());
    settings.put(OwnedSettings.PRIMARY_CONNINFO, conninfo);
    settings.putAll(new SourceArchive(instance).buildSettings(effect.upstream()));
    return settings;
  }

  private ConnInfo buildConninfo(Attach effect, Address upstream) throws IOException {
    ConnInfo conninfo =
        buildConninfo(instance.config(), upstream, effect.upstream().applicationName());
    if (effect.upstream().isSource()) {
      // The walsender of a lost leader must free the slot, whatever the source's own limit is.
      return conninfo.with("options", "-c wal_sender_timeout=60s");
    }
    return effect.upstream().primary().map(conninfo::asCascadeOf).orElse(conninfo);
  }

  /** Returns the {@code primary_conninfo} with which this node streams from {@code upstream}. */
  public static ConnInfo buildConninfo(
      LocalServerSettings config, Address upstream, String applicationName) throws IOException {
    Map<String, String> options = new LinkedHashMap<>();
    options.put("host", upstream.host());
    options.put("port", Integer.toString(upstream.port()));
    options.put("user", config.replication().user());
    options.put("dbname", PrimacyDatabase.NAME); // only the slot sync worker uses it
    options.put("passfile", config.passFile().toString());
    options.put("application_name", applicationName);
    options.putAll(config.buildLibpqOptions(upstream));
    options.putAll(buildTcpLimits(config));

    return new ConnInfo(options);
  }

  /**
   * Lets a stream outlast the stalls that {@code failover.delay} sits out. With {@code
   * tcp_user_timeout}, Linux ignores the count of keepalives.
   */
  static Map<String, String> buildTcpLimits(LocalServerSettings config) {
    Map<String, String> options = TcpLimits.SHORT.toLibpqOptions();
    options.put(
        TIMEOUT_KEY, Long.toString(config.cluster().policy().times().progressTimeout().toMillis()));
    return options;
  }
}
