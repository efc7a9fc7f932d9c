package dev.primacy.core.scenario;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.node.LocalEffect;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.LocalServer;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/** A minimal PostgreSQL server for the stories: every action works, and at once. */
final class ScenarioServer implements LocalServer {

  private static final long SYSTEM_ID = 7_000_001;
  private static final int RECORD = 8;

  /** The data directory's contents. */
  private record Wal(Lineage lineage, Lsn end, Epoch marker, Lsn markerAt, long token) {
    Wal appended() {
      return new Wal(lineage, new Lsn(end.value() + RECORD), marker, markerAt, token);
    }

    Wal branded(long brand) {
      return new Wal(lineage, end, marker, markerAt, brand);
    }
  }

  private enum Mode {
    DOWN,
    STANDBY,
    PRIMARY
  }

  private final String address;
  private final SortedMap<String, ScenarioServer> network;
  private Optional<Wal> wal = Optional.empty();
  private Mode mode = Mode.DOWN;
  private Optional<ObservedServer.Upstream> upstream = Optional.empty();
  private boolean receiving;
  private long heardMillisAgo;
  private Optional<ObservedServer.Loaded> loaded = Optional.empty();
  private DurabilityRule rule = DurabilityRule.NONE_REQUIRED;
  private long incarnation;
  private Epoch acknowledgedMarker = Epoch.NONE;
  private boolean reachable = true;
  private boolean refusesPromotion;
  private boolean refusesRewind;
  private boolean stopsNever;
  private Optional<Position> finalEnd = Optional.empty();
  private long checkpointed;
  private Optional<String> trouble = Optional.empty();

  ScenarioServer(String address, SortedMap<String, ScenarioServer> network) {
    this.address = address;
    this.network = network;
    network.put(address, this);
  }

  void reachable(boolean by) {
    reachable = by;
  }

  /** A new agent process has not verified anything about the running server yet. */
  void watchedByAnotherAgent() {
    loaded = Optional.empty();
    acknowledgedMarker = Epoch.NONE;
  }

  /** The process dies before its last WAL has reached any other node. */
  void crashWithUnsentWal() {
    wal = wal.map(Wal::appended);
    crash();
  }

  void refusePromotion() {
    refusesPromotion = true;
  }

  void neverStops() {
    stopsNever = true;
  }

  void refuseRewind() {
    refusesRewind = true;
  }

  void loseData() {
    crash();
    wal = Optional.empty();
  }

  void crash() {
    mode = Mode.DOWN;
    finalEnd = Optional.empty();
    checkpointed = 0;
    watchedByAnotherAgent();
    receiving = false;
  }

  boolean isRunning() {
    return mode != Mode.DOWN;
  }

  boolean isReachable() {
    return reachable;
  }

  /** Lets time pass: a primary writes a little WAL, and a standby receives what is available. */
  void pass(long millis) {
    if (mode == Mode.PRIMARY) {
      wal = wal.map(Wal::appended);
    }
    heardMillisAgo += millis;
    Optional<ScenarioServer> source = upstream.map(u -> network.get(u.address()));
    receiving =
        mode == Mode.STANDBY
            && source
                .filter(s ->
                    s.mode == (upstream.orElseThrow().isStandby() ? Mode.STANDBY : Mode.PRIMARY)
                        && s.reachable
                        && reachable)
                .isPresent();
    if (receiving) {
      heardMillisAgo = 0;
      long brand = wal.orElseThrow().token();
      wal = source.orElseThrow().wal.map(w -> w.branded(brand));
    }
  }

  @Override
  public LocalFacts observe() {
    return new LocalFacts(
        wal.isPresent() ? OptionalLong.of(SYSTEM_ID) : OptionalLong.empty(),
        wal.map(w -> OptionalLong.of(w.token())).orElse(OptionalLong.empty()),
        mode == Mode.DOWN ? 0 : incarnation,
        true,
        server(),
        trouble);
  }

  private ObservedServer server() {
    if (wal.isEmpty()) {
      return new ObservedServer.Absent();
    }
    Wal now = wal.get();
    return switch (mode) {
      case DOWN -> new ObservedServer.Down(false, finalEnd);
      case STANDBY ->
          new ObservedServer.Standby(
              new Position(now.lineage().current(), now.end()),
              now.lineage(),
              !receiving,
              upstream,
              receiving,
              receiving ? Optional.of(heardMillisAgo) : Optional.empty(),
              now.end(),
              now.marker(),
              false,
              false);
      case PRIMARY -> primary(now);
    };
  }

  private ObservedServer.Primary primary(Wal now) {
    if (isMarkerAcknowledged(now)) {
      acknowledgedMarker = now.marker();
    }
    return new ObservedServer.Primary(
        now.lineage(),
        now.end(),
        rule.standbyNames(),
        loaded,
        acknowledgedMarker,
        walsenders(),
        0,
        checkpointed,
        Lsn.ZERO,
        false);
  }

  private boolean isMarkerAcknowledged(Wal now) {
    if (loaded.isEmpty()) {
      return false;
    }
    long flushed =
        walsenders().stream()
            .filter(w ->
                rule.syncStandbys().stream()
                    .anyMatch(a -> a.applicationName().equals(w.applicationName())))
            .filter(w -> !w.flushed().isBefore(now.markerAt()))
            .count();
    return flushed >= rule.required();
  }

  private List<ObservedServer.Walsender> walsenders() {
    List<ObservedServer.Walsender> all = new ArrayList<>();
    for (ScenarioServer other : network.values()) {
      if (other.receiving && other.upstream.filter(u -> u.address().equals(address)).isPresent()) {
        Lsn end = other.wal.orElseThrow().end();
        String name = other.upstream.get().applicationName();
        all.add(new ObservedServer.Walsender(name, true, end, end, end));
      }
    }
    return all;
  }

  @Override
  public boolean perform(LocalEffect effect) {
    switch (effect) {
      case LocalEffect.CreateDatabaseCluster(long token) -> {
        wal = Optional.of(new Wal(Lineage.FIRST, new Lsn(96), Epoch.NONE, Lsn.ZERO, token));
        start(Mode.PRIMARY);
      }
      case LocalEffect.StartDetached _ -> {
        upstream = Optional.empty();
        start(Mode.STANDBY);
      }
      case LocalEffect.Stop _ -> crash();
      case LocalEffect.StopCleanly _ -> {
        return stopCleanly();
      }
      case LocalEffect.Checkpoint(long order) -> checkpointed = order;
      case LocalEffect.Detach _ -> {
        upstream = Optional.empty();
        receiving = false;
      }
      case LocalEffect.Attach(var to, long token, _) -> {
        wal = wal.map(w -> w.branded(token));
        upstream = Optional.of(to);
        pass(0);
      }
      case LocalEffect.Promote promote -> {
        return promote(promote);
      }
      case LocalEffect.LoadRule(long number, DurabilityRule next) -> load(number, next);
      case LocalEffect.TakeOver _, LocalEffect.LetGo _ ->
          throw new IllegalArgumentException("no scenario has " + effect);
      case LocalEffect.WriteMarker(Epoch epoch, _, _) ->
          wal =
              wal.map(Wal::appended)
                  .map(w -> new Wal(w.lineage(), w.end(), epoch, w.end(), w.token()));
      case LocalEffect.Rewind(String source, long token) -> {
        crash();
        if (refusesRewind) {
          wal = Optional.empty(); // cut off in the middle: the data directory is missing
          return false;
        }
        wal = network.getOrDefault(source, this).wal.map(w -> w.branded(token));
      }
      case LocalEffect.Clone(String source, long token) ->
          wal = network.getOrDefault(source, this).wal.map(w -> w.branded(token));
    }
    return true;
  }

  /** Stops the server after the connected standbys have received all of its WAL. */
  private boolean stopCleanly() {
    if (stopsNever) {
      return true;
    }
    network.values().forEach(other -> other.pass(0));
    Wal now = wal.orElseThrow();
    crash();
    finalEnd = Optional.of(new Position(now.lineage().current(), now.end()));
    return true;
  }

  private void start(Mode as) {
    finalEnd = Optional.empty();
    mode = as;
    incarnation++;
  }

  private boolean promote(LocalEffect.Promote promote) {
    if (refusesPromotion) {
      trouble = Optional.of("cannot be promoted");
      return false;
    }
    mode = Mode.PRIMARY;
    Timeline next = promote.timeline();
    wal =
        wal.map(w ->
                new Wal(
                    w.lineage().forkedAt(w.end(), next),
                    w.end(),
                    w.marker(),
                    w.markerAt(),
                    w.token()))
            .map(Wal::appended);
    load(promote.number(), promote.rule());
    return true;
  }

  private void load(long number, DurabilityRule next) {
    rule = next;
    loaded = Optional.of(new ObservedServer.Loaded(number, wal.orElseThrow().end()));
  }
}
