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
    boolean rewindPending) {

  /** Facts without a pending rewind. */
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
        systemId, token, incarnation, fsync, server, copying, trouble, exemptions, settings, false);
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
        rewindPending);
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
        rewindPending);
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
        pending);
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
        rewindPending);
  }

  /** These facts without the values that change only because time passes. */
  LocalFacts timeless() {
    return server instanceof ObservedServer.Standby s ? with(s.timeless()) : this;
  }
}
