package dev.primacy.core.given;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.List;
import java.util.Optional;

/** Builds a server in recovery; by default it is detached, settled and at 1:100. */
public final class StandbyBuilder {

  private Position end = Texts.at("1:100");
  private Optional<Lineage> lineage = Optional.empty();
  private boolean settled = true;
  private Optional<ObservedServer.Upstream> upstream = Optional.empty();
  private boolean receiving;
  private Optional<Long> heardMillisAgo = Optional.empty();
  private Optional<Lsn> replayed = Optional.empty();
  private Epoch marker = Epoch.NONE;
  private boolean lacksWal;
  private boolean delayed;

  private StandbyBuilder() {}

  public static StandbyBuilder aStandby() {
    return new StandbyBuilder();
  }

  public StandbyBuilder at(String position) {
    end = Texts.at(position);
    return this;
  }

  public StandbyBuilder lineage(String text) {
    lineage = Optional.of(Texts.lineage(text));
    return this;
  }

  /** Attached to {@code address} as {@code applicationName}, and receiving. */
  public StandbyBuilder streamingFrom(String address, String applicationName) {
    return streamingFrom(new ObservedServer.Upstream(address, applicationName));
  }

  public StandbyBuilder streamingFrom(ObservedServer.Upstream source) {
    upstream = Optional.of(source);
    receiving = true;
    settled = false;
    return this;
  }

  /** No upstream is configured, but the receiver process still runs. */
  public StandbyBuilder stillReceiving() {
    upstream = Optional.empty();
    receiving = true;
    settled = false;
    return this;
  }

  /** The standby is detached, but has not replayed all of its local WAL. */
  public StandbyBuilder unsettled() {
    settled = false;
    return this;
  }

  public StandbyBuilder heardMillisAgo(long millis) {
    heardMillisAgo = Optional.of(millis);
    return this;
  }

  public StandbyBuilder replayed(long lsn) {
    replayed = Optional.of(new Lsn(lsn));
    return this;
  }

  public StandbyBuilder marker(long epoch) {
    marker = new Epoch(epoch);
    return this;
  }

  /** It has replayed all its WAL, and its upstream sends none. */
  public StandbyBuilder lacksWal() {
    lacksWal = true;
    return this;
  }

  public StandbyBuilder delayed() {
    delayed = true;
    return this;
  }

  public ObservedServer.Standby build() {
    return new ObservedServer.Standby(
        end,
        lineage.orElse(new Lineage(List.of(), end.timeline())),
        settled,
        upstream,
        receiving,
        heardMillisAgo,
        replayed.orElse(end.lsn()),
        marker,
        lacksWal,
        delayed);
  }
}
