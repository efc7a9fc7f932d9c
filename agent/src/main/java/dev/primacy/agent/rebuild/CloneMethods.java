package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries the methods that give a standby its data, the cheapest for the primary first: archived WAL,
 * a backup, another standby, the primary. Until the node follows, operators see why a method was
 * skipped.
 */
final class CloneMethods {

  private static final Logger LOGGER = LoggerFactory.getLogger(CloneMethods.class);
  private static final String SUBJECT = "its rebuild";

  private final LocalInstance instance;

  private final Map<String, ServerFinding> failures = new ConcurrentSkipListMap<>();
  private volatile CloneOptions options = CloneOptions.NONE;
  private volatile boolean catchingUp;

  // The methods that have succeeded since the node last had a grant. If the node is rebuilt again,
  // their result was useless, so they are skipped.
  private final Set<String> unproven = new ConcurrentSkipListSet<>();

  CloneMethods(LocalInstance instance) {
    this.instance = instance;
  }

  void recordGoal(Goal goal) {
    options = goal instanceof Goal.Rebuild rebuild ? rebuild.options() : CloneOptions.NONE;
    if (!(goal instanceof Goal.Rebuild)) {
      unproven.clear();
      failures.clear();
      publishFailures();
    }
  }

  private void publishFailures() {
    instance.findings().publish(SUBJECT, List.copyOf(failures.values()));
  }

  boolean isCatchingUp() {
    return catchingUp;
  }

  /** Returns whether archived WAL has made a copy unnecessary. */
  boolean catchUpFromArchive(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    return options.lacksOnlyWal()
        && cloner.findFinishedCopy().isEmpty()
        && WalArchive.of(instance).isConfigured()
        && hasData()
        && !new StandbyMarkerFile(instance.directory()).hasDiverged()
        && tryInPlace(
            "the WAL archive", () -> cloner.catchUpFromArchive(deadline), cloner, deadline);
  }

  /** Returns whether WAL of the primary or the archive has fixed data that could not start. */
  boolean replayAgain(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    EffectOutcome.Attempt replay =
        () ->
            EffectOutcome.doneIf(
                    !RecoveryWal.read(instance).mayLeaveHistory(),
                    "it may have replayed diverged WAL")
                .then(() -> cloner.catchUpFromArchive(deadline));
    return hasData() && tryInPlace("a second replay of the WAL", replay, cloner, deadline);
  }

  private boolean hasData() throws IOException {
    return instance.directory().inspectContents() instanceof DataDirectory.Contents.Data;
  }

  private boolean tryInPlace(
      String way, EffectOutcome.Attempt replay, DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    catchingUp = true;
    try {
      return tryMethod(way, replay, cloner, deadline) instanceof EffectOutcome.Done;
    } finally {
      catchingUp = false;
    }
  }

  EffectOutcome copy(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    Optional<FinishedCopy> finished = cloner.findFinishedCopy();
    if (finished.isPresent()) {
      LOGGER.info("this node goes on with the copy that it has already made");
      return cloner.completeCopy(finished.get(), deadline);
    }

    SequencedMap<String, EffectOutcome.Attempt> ways = new LinkedHashMap<>();
    Optional<String> command = instance.config().cluster().postgres().cloning().command();
    if (command.isPresent()) {
      ways.put(
          "clone.command",
          () -> cloner.restoreBackup(command.get(), options.mayOverwrite(), deadline));
    }
    for (Address standby :
        options.standbys().stream().flatMap(text -> Address.parse(text).stream()).toList()) {
      ways.put("the standby " + standby, () -> cloner.copyFromStandby(standby, deadline));
    }

    for (Map.Entry<String, EffectOutcome.Attempt> way : ways.entrySet()) {
      EffectOutcome outcome = tryMethod(way.getKey(), way.getValue(), cloner, deadline);
      // The next way would delete a copy that is finished, and that the next attempt can complete.
      if (outcome instanceof EffectOutcome.Done || cloner.findFinishedCopy().isPresent()) {
        return outcome;
      }
    }

    return deadline.hasPassed()
        ? EffectOutcome.failed("the clone was cancelled")
        : cloner.copyFromPrimary(deadline);
  }

  /** Throws if the next method would only delete files, because this host is the obstacle. */
  private EffectOutcome tryMethod(
      String way, EffectOutcome.Attempt attempt, DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the clone was cancelled");
    }
    LOGGER.info("this node tries to get its data from {}", way);
    EffectOutcome outcome;
    try {
      outcome =
          EffectOutcome.doneIf(
                  !unproven.contains(way), "it could not follow the primary after the last attempt")
              .then(attempt);
    } catch (IOException | NumberFormatException e) {
      outcome = EffectOutcome.failed(FailureText.describe(e), e);
    }
    if (!(outcome instanceof EffectOutcome.Failed failed)) {
      LOGGER.info("this node has received its data from {}", way);
      unproven.add(way);
      return outcome;
    }
    if (catchingUp
        ? RewindAttempts.lacksSpace(failed)
        : failed.cause() == EffectOutcome.Cause.NO_SPACE) {
      throw new NoSpaceException(failed.reason());
    }
    if (catchingUp && HostErrors.isCauseOf(failed)) {
      throw new IOException(
          failed.reason()
              + "; the node keeps its data, so remove that cause; to clone it instead: primacy reinit NODE");
    }
    if (!deadline.hasPassed() && cloner.findFinishedCopy().isEmpty()) {
      failures.put(
          way,
          Findings.warning(
              ServerFindingKind.SERVER_FINDING_KIND_REBUILD_FALLS_BACK,
              way,
              "this node cannot get its data from %s, and is cloned in another way: %s"
                  .formatted(way, failed.reason()),
              ""));
      publishFailures();
    }
    return outcome;
  }
}
