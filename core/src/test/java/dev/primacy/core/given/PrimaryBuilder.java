package dev.primacy.core.given;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Builds a server that is not in recovery; by default at 1:100, without a loaded durability rule.
 */
public final class PrimaryBuilder {

  private Position end = Texts.at("1:100");
  private Optional<Lineage> lineage = Optional.empty();
  private String standbyNames = "";
  private Optional<ObservedServer.Loaded> loaded = Optional.empty();
  private Epoch marker = Epoch.NONE;
  private boolean delayed;
  private long commitWaitMillis;
  private long checkpointed;
  private Lsn oldestWal = Lsn.ZERO;
  private final TreeMap<String, ObservedServer.Walsender> walsenders = new TreeMap<>();

  private PrimaryBuilder() {}

  public static PrimaryBuilder aPrimary() {
    return new PrimaryBuilder();
  }

  public PrimaryBuilder at(String position) {
    end = Texts.at(position);
    return this;
  }

  public PrimaryBuilder lineage(String text) {
    lineage = Optional.of(Texts.lineage(text));
    return this;
  }

  public PrimaryBuilder lineage(Lineage history) {
    lineage = Optional.of(history);
    return this;
  }

  public PrimaryBuilder loaded(LoggedDurabilityRule rule, long barrier) {
    standbyNames = rule.rule().formatStandbyNames();
    loaded = Optional.of(new ObservedServer.Loaded(rule.number(), new Lsn(barrier)));
    return this;
  }

  public PrimaryBuilder standbyNames(String names) {
    standbyNames = names;
    return this;
  }

  public PrimaryBuilder marker(long epoch) {
    marker = new Epoch(epoch);
    return this;
  }

  /** A commit of the agent itself has been waiting for the disk for this long. */
  public PrimaryBuilder commitWaits(long millis) {
    commitWaitMillis = millis;
    return this;
  }

  /** A standby streams under this name and has flushed up to here. */
  public PrimaryBuilder walsender(String applicationName, long flushed) {
    return walsender(applicationName, flushed, true);
  }

  /** A program that only stores WAL streams under this name. */
  public PrimaryBuilder nonServerClient(String applicationName, long flushed) {
    Lsn lsn = new Lsn(flushed);
    walsenders.put(
        applicationName, new ObservedServer.Walsender(applicationName, true, lsn, lsn, Lsn.ZERO));
    return this;
  }

  /** A standby is connected under this name, but still fetches older WAL. */
  public PrimaryBuilder catchingUp(String applicationName, long flushed) {
    return walsender(applicationName, flushed, false);
  }

  /** A standby streams under this name, and has replayed less than it has flushed. */
  public PrimaryBuilder replaying(String applicationName, long flushed, long replayed) {
    Lsn lsn = new Lsn(flushed);
    walsenders.put(
        applicationName,
        new ObservedServer.Walsender(applicationName, true, lsn, lsn, new Lsn(replayed)));
    return this;
  }

  public PrimaryBuilder noWalsender(String applicationName) {
    walsenders.remove(applicationName);
    return this;
  }

  private PrimaryBuilder walsender(String applicationName, long flushed, boolean streaming) {
    Lsn lsn = new Lsn(flushed);
    walsenders.put(
        applicationName, new ObservedServer.Walsender(applicationName, streaming, lsn, lsn, lsn));
    return this;
  }

  /** It has removed all WAL before this LSN. */
  public PrimaryBuilder oldestWal(long lsn) {
    oldestWal = new Lsn(lsn);
    return this;
  }

  public PrimaryBuilder delayed() {
    delayed = true;
    return this;
  }

  public ObservedServer.Primary build() {
    return new ObservedServer.Primary(
        lineage.orElse(new Lineage(List.of(), end.timeline())),
        end.lsn(),
        standbyNames,
        loaded,
        marker,
        List.copyOf(walsenders.values()),
        commitWaitMillis,
        checkpointed,
        oldestWal,
        delayed);
  }
}
