package dev.primacy.agent.archive.verify;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_CANCELLED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_FAILED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_RUNNING;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;

import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.Verifications;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.units.Amounts;
import dev.primacy.monitor.NewestVerifications;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.WallClock;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this agent's verifications, one at a time and on a thread of its own. It also saves the
 * newest results of the whole cluster. Its callers never wait for a disk.
 */
public final class BackupVerifier implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(BackupVerifier.class);
  private static final String AGENT_ENDED = "its agent was stopped or has crashed; run it again";
  private static final int CLOSE_SECONDS = 5;
  private static final int MAX_OUTPUT_LENGTH = 600; // it is part of every report

  private final Host host;
  private final Path file;
  private final BackgroundTask worker = BackgroundTask.create("backup-verify");
  private volatile Verifications known =
      Verifications.getDefaultInstance(); // written under this lock
  private volatile Optional<String> cancelled = Optional.empty();

  /**
   * What a verification needs to know of its node.
   *
   * @param directory gets the copy, and is removed with it
   * @param primary the replication address of the confirmed primary
   * @param freeBytes the free space on the disk of a path
   */
  public record Host(
      Supplier<LocalServerSettings> config,
      Path directory,
      Supplier<Optional<Address>> primary,
      ToLongFunction<Path> freeBytes) {}

  /** Loads the saved results, and begins to remove what an earlier agent has left. */
  public BackupVerifier(Host host) {
    this.host = host;
    this.file = AgentFile.VERIFICATIONS.pathIn(host.config().get());
    load();
    if (known.hasOwn()) {
      Verification last = known.getOwn();
      worker.enqueue(() -> removeLeftovers(last));
    }
  }

  public Verifications known() {
    return known;
  }

  /** Takes the newest results of other nodes. */
  public synchronized void mergeResults(Verifications others) {
    Verifications before = known;
    known = mergeNewest(before, others);
    if (!known.equals(before) && !worker.isShutDown()) {
      worker.enqueue(this::save);
    }
  }

  private static Verifications mergeNewest(Verifications own, Verifications others) {
    Verifications newest = NewestVerifications.find(List.of(others, own), _ -> true);
    return own.hasOwn() ? newest.toBuilder().setOwn(own.getOwn()).build() : newest;
  }

  /** Begins a run, unless one is in progress. */
  public synchronized void start(Verification asked) {
    if (known.getOwn().getPhase() != VERIFICATION_PHASE_RUNNING && !worker.isShutDown()) {
      cancelled = Optional.empty();
      Verification run =
          asked.toBuilder()
              .setPhase(VERIFICATION_PHASE_RUNNING)
              .setDirectory(host.directory().toString())
              .setMessage("checking the free space")
              .build();
      publish(run);
      worker.enqueue(() -> verify(run.toBuilder()));
    }
  }

  public synchronized void cancel(long id) {
    if (known.getOwn().getId() == id) {
      cancelled = Optional.of("it was cancelled");
    }
  }

  private synchronized void publish(Verification run) {
    known = mergeNewest(known.toBuilder().setOwn(run).build(), known);
  }

  private synchronized void publishProgress(String step, String figures) {
    String message = figures.isEmpty() ? step : step + ": " + figures;
    if (known.getOwn().getPhase() == VERIFICATION_PHASE_RUNNING) {
      publish(known.getOwn().toBuilder().setStep(step).setMessage(message).build());
    }
  }

  private void verify(Verification.Builder run) {
    long began = System.nanoTime();
    LOGGER.info("{} verifies the newest backup in {}", run.getNode(), run.getDirectory());
    fail(run, "a bug has ended it; see the agent's log", "");
    try {
      DurableFiles.write(file, known.toByteArray()); // tells the next agent where the copy is
      new TrialRestore(host, () -> cancelled.isPresent(), this::publishProgress).run(run);
      run.setPhase(VERIFICATION_PHASE_SUCCEEDED).clearMessage();
    } catch (VerificationFailure e) {
      fail(run, FailureText.describe(e), e.output());
    } catch (IOException | UncheckedIOException e) {
      fail(run, FailureText.describe(e), "");
    } finally {
      cancelled.ifPresent(
          why -> run.setPhase(VERIFICATION_PHASE_CANCELLED).setMessage(why).clearOutput());
      publishProgress("removing the copy", "");
      removeCopy(run);
      finish(run.setTotalMillis(TrialRestore.millisSince(began)));
    }
  }

  private static void fail(Verification.Builder run, String message, String output) {
    run.setPhase(VERIFICATION_PHASE_FAILED)
        .setMessage(stripControlCharacters(message))
        .setOutput(
            stripControlCharacters(
                output.substring(Math.max(0, output.length() - MAX_OUTPUT_LENGTH))));
  }

  private static String stripControlCharacters(String text) {
    return text.replaceAll("\\p{Cc}+", " ");
  }

  private void removeLeftovers(Verification last) {
    Verification.Builder run =
        last.toBuilder().setPhase(VERIFICATION_PHASE_CANCELLED).setMessage(AGENT_ENDED);
    removeCopy(run);
    if (last.getPhase() == VERIFICATION_PHASE_RUNNING) {
      finish(run);
    }
  }

  private static void removeCopy(Verification.Builder run) {
    try {
      new ScratchCopy(Path.of(run.getDirectory())).remove();
    } catch (IOException e) {
      fail(
          run,
          "%sthe copy could not be removed (%s); delete %s"
              .formatted(
                  run.getMessage().isEmpty() ? "" : run.getMessage() + "; also, ",
                  FailureText.describe(e),
                  run.getDirectory()),
          run.getOutput());
    }
  }

  private void finish(Verification.Builder run) {
    if (run.getPhase() == VERIFICATION_PHASE_SUCCEEDED) {
      LOGGER.info(
          "{} has verified the newest backup in {}",
          run.getNode(),
          Amounts.formatMillis(run.getTotalMillis()));
    } else {
      LOGGER.warn(
          "{} has not verified the backup: {}{}",
          run.getNode(),
          run.getMessage(),
          run.getOutput().isEmpty() ? "" : "; its last output: " + run.getOutput());
    }
    publish(run.setEndedAtMillis(WallClock.millis()).build());
    save();
  }

  private void load() {
    try {
      if (Files.exists(file)) {
        known = Verifications.parseFrom(Files.readAllBytes(file));
      }
    } catch (IOException e) {
      LOGGER.warn(
          "cannot read {}, so the other agents supply the last results of primacy backup verify: {}",
          file,
          FailureText.describe(e));
    }
  }

  private void save() {
    try {
      DurableFiles.write(file, known.toByteArray());
    } catch (IOException e) {
      LOGGER.warn(
          "cannot save the last results of primacy backup verify in {}: {}",
          file,
          FailureText.describe(e));
    }
  }

  /** Ends a run. If its copy is too large to remove in a moment, the next agent does the rest. */
  @Override
  public void close() {
    synchronized (this) {
      cancelled = Optional.of(AGENT_ENDED);
      worker.shutDown();
    }
    var _ = worker.awaitIdle(Duration.ofSeconds(CLOSE_SECONDS));
  }

  /** Returns the directory for a node's copy. Several agents may share a scratch directory. */
  public static Path resolveCopyDirectory(Path scratch, ClusterId cluster, NodeId node) {
    return scratch.resolve(ScratchCopy.PREFIX + cluster + "." + node);
  }
}
