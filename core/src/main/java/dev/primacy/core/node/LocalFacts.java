package dev.primacy.core.node;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The facts that the agent has read from its server and data directory at one moment.
 *
 * @param systemId PostgreSQL's system identifier; empty where there is no data
 * @param token the number last written into the data directory; empty where there is none
 * @param incarnation a number that differs with each start of the server; 0 while it does not run
 * @param fsync whether the server runs with {@code fsync = on}; without it, the node never counts
 *     as a synchronous standby
 * @param copying the progress of a clone or rewind; empty while none is under way
 * @param trouble the last effect that failed, in words, until one succeeds
 * @param exemptions the SQL statements that undo a lowered {@code synchronous_commit} of a role or
 *     database, so that all commits wait for standbys again; empty where none was lowered
 * @param settings what the agent knows about the server's settings
 * @param rewindPending whether a rewind has failed or was interrupted, and can be tried again; the
 *     managers are not told
 * @param shutdown present from the beginning of a shutdown until the next start
 */
public record LocalFacts(
    OptionalLong systemId,
    OptionalLong token,
    long incarnation,
    boolean fsync,
    ObservedServer server,
    Optional<Copying> copying,
    Optional<String> trouble,
    Optional<String> exemptions,
    ServerSettings settings,
    boolean rewindPending,
    Optional<Shutdown> shutdown) {

  /** Facts without a pending rewind, and without a shutdown. */
  public LocalFacts(
      OptionalLong systemId,
      OptionalLong token,
      long incarnation,
      boolean fsync,
      ObservedServer server,
      Optional<Copying> copying,
      Optional<String> trouble,
      Optional<String> exemptions,
      ServerSettings settings) {
    this(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        trouble,
        exemptions,
        settings,
        false,
        Optional.empty());
  }

  /** Facts without exemptions, and without settings. */
  public LocalFacts(
      OptionalLong systemId,
      OptionalLong token,
      long incarnation,
      boolean fsync,
      ObservedServer server,
      Optional<Copying> copying,
      Optional<String> trouble) {
    this(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        trouble,
        Optional.empty(),
        ServerSettings.UNKNOWN);
  }

  /** The progress of a clone or a rewind. */
  public record Copying(long doneKilobytes, long totalKilobytes) {}

  public LocalFacts with(ObservedServer found) {
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        found,
        copying,
        trouble,
        exemptions,
        settings,
        rewindPending,
        shutdown);
  }

  public LocalFacts with(ServerSettings known) {
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        trouble,
        exemptions,
        known,
        rewindPending,
        shutdown);
  }

  public LocalFacts withRewindPending(boolean pending) {
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        trouble,
        exemptions,
        settings,
        pending,
        shutdown);
  }

  /**
   * A shutdown of the server, also one begun by hand. The agent ends one that makes no progress.
   *
   * @param underWay false once the server has ended, or the agent has failed to end it
   * @param seconds how long it has taken
   * @param heldUpBy the processes that held it up, in words; empty if none did
   */
  public record Shutdown(boolean underWay, int seconds, String heldUpBy) {}

  public LocalFacts with(Shutdown begun) {
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        trouble,
        exemptions,
        settings,
        rewindPending,
        Optional.of(begun));
  }

  public boolean isStopping() {
    return shutdown.filter(Shutdown::underWay).isPresent();
  }

  public String stopHeldUpBy() {
    return shutdown.map(Shutdown::heldUpBy).orElse("");
  }

  public LocalFacts withTrouble(String words) {
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        copying,
        Optional.of(words),
        exemptions,
        settings,
        rewindPending,
        shutdown);
  }

  /** These facts without the values that change only because time passes. */
  LocalFacts timeless() {
    return server instanceof ObservedServer.Standby s ? with(s.timeless()) : this;
  }
}
