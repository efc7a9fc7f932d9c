package dev.primacy.agent.replication.prewarm;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.PrewarmPass;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.HostMemory;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a standby's {@link PrewarmPass} in the background. Nothing in the agent ever waits for it.
 */
public final class Prewarmer implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(Prewarmer.class);
  private static final String UNDEFINED_FILE = "58P01";

  /**
   * What a pass has reached.
   *
   * @param status empty if there is nothing to prewarm
   * @param unfinished see {@link PrewarmPass#schedule}
   */
  private record Result(PrewarmPass pass, Optional<CacheStatus> status, int unfinished) {
    /**
     * Returns the result of a pass that found nothing to prewarm. Such a pass is cheap, so the next
     * pass comes soon.
     */
    static Result ofNothing(PrewarmPass pass) {
      return new Result(pass, Optional.empty(), 1);
    }
  }

  private final LocalInstance instance;
  private final Runnable observeSoon;
  private final AtomicLong request = new AtomicLong();
  private volatile Optional<PrewarmPass> wanted = Optional.empty();
  private volatile Optional<Result> last = Optional.empty();
  private volatile long doneBytes;
  private volatile long totalBytes;

  public Prewarmer(LocalInstance instance, Runnable observeSoon) {
    this.instance = instance;
    this.observeSoon = observeSoon;
  }

  /** The runner must also run during effects, so that a pass ends when its goal does. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(turn ->
        wanted =
            PrewarmPass.find(
                turn, instance.config().cluster().postgres().prewarmMaxRate(), request.get()));
    reconciliation.addCheck(
        this::schedule, _ -> wanted.ifPresent(this::run), new TaskWorker("prewarm"));
  }

  private Schedule schedule(Turn turn) {
    long answered = last.map(result -> result.pass().request()).orElse(0L);
    return wanted
        .map(pass -> pass.schedule(turn, answered, countUnfinished(pass)))
        .orElse(Schedule.NEVER);
  }

  private int countUnfinished(PrewarmPass pass) {
    return last.filter(result -> result.pass().equals(pass)).map(Result::unfinished).orElse(0);
  }

  /** Begins a new pass in the next turn, once for each number. May be called from any thread. */
  public void request(long number) {
    request.accumulateAndGet(number, Math::max);
  }

  /**
   * Returns empty if the node does not prewarm. The repetition of a pass does not count as warming.
   */
  public Optional<CacheStatus> status() {
    return wanted.flatMap(pass ->
        last.filter(result -> result.pass().equals(pass))
            .map(Result::status)
            .orElseGet(() -> Optional.of(buildStatus(pass).setWarming(true).build())));
  }

  private CacheStatus.Builder buildStatus(PrewarmPass pass) {
    return CacheStatus.newBuilder()
        .setRequest(pass.request())
        .setDoneBytes(doneBytes)
        .setTotalBytes(totalBytes);
  }

  private void run(PrewarmPass pass) {
    Deadline deadline =
        Deadline.after(PrewarmPass.TIMEOUT, () -> !wanted.equals(Optional.of(pass)));
    Result result =
        buildResult(pass, "its agent has failed; see: journalctl -t primacy-agent", true);
    try {
      result = hasLittleData() ? Result.ofNothing(pass) : prewarm(pass, deadline);
    } catch (SQLException | IOException e) {
      result =
          e instanceof SQLException refusal && UNDEFINED_FILE.equals(refusal.getSQLState())
              ? buildResult(
                  pass,
                  "the primary's host lacks pg_buffercache; install PostgreSQL's contrib package there",
                  false)
              : buildResult(
                  pass, FailureText.describe(e).lines().findFirst().orElse("no answer"), true);
    } finally {
      if (!deadline.isCancelled()) {
        if (status().filter(CacheStatus::getWarming).isPresent()) {
          result.status().ifPresent(Prewarmer::log);
        }
        last = Optional.of(result);
      }
      doneBytes = 0;
      totalBytes = 0;
      observeSoon.run();
    }
  }

  private static void log(CacheStatus ended) {
    if (ended.getProblem().isEmpty()) {
      LOGGER.info("this standby has prewarmed {}", Amounts.formatBytes(ended.getDoneBytes()));
    } else {
      LOGGER.info("this standby is not fully prewarmed: {}", ended.getProblem());
    }
  }

  private Result buildResult(PrewarmPass pass, String problem, boolean retries) {
    return new Result(
        pass,
        Optional.of(buildStatus(pass).setProblem(problem).build()),
        retries ? countUnfinished(pass) + 1 : 0);
  }

  private Result prewarm(PrewarmPass pass, Deadline deadline) throws SQLException, IOException {
    try (Arena arena = Arena.ofConfined()) {
      Optional<PrimaryPages> pages = fetchPages(pass, arena, deadline);
      if (pages.isEmpty()) {
        return Result.ofNothing(pass);
      }
      totalBytes = pages.get().totalBytes();
      var reader =
          new PageReader(
              instance.config().dataDir(),
              pass,
              PrewarmPass.computeByteLimit(HostMemory.readAvailable()),
              deadline);
      String problem = reader.read(pages.get(), done -> doneBytes = done).orElse("");
      return buildResult(pass, problem, deadline.hasPassed());
    }
  }

  /** Returns empty if no server is a primary under Primacy. */
  private Optional<PrimaryPages> fetchPages(PrewarmPass pass, Arena arena, Deadline deadline)
      throws SQLException, IOException {
    // A copy of a source without Primacy has no server that could list its pages.
    try (SuperuserSession own =
        SuperuserSession.open(instance.config(), instance.config().times().busyTimeout())) {
      if (!PrimacyDatabase.exists(own)) {
        return Optional.empty();
      }
    }
    SQLException failure = null;
    for (Address server :
        pass.servers().stream().flatMap(each -> Address.parse(each).stream()).toList()) {
      try (Connection connection = new CopySource(instance.config(), server).connectAsClient()) {
        if (CopySource.isPrimary(connection) && PrimacyDatabase.isDatabaseOf(connection)) {
          return Optional.of(PrimaryPages.fetch(connection, arena, deadline));
        }
      } catch (SQLException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    return Optional.empty();
  }

  private boolean hasLittleData() throws IOException {
    long left = PrewarmPass.MIN_DATA_BYTES;
    for (String directory : List.of("base", "pg_tblspc")) {
      try (Stream<Path> files =
          Files.walk(
              instance.config().dataDir().resolve(directory), FileVisitOption.FOLLOW_LINKS)) {
        for (Iterator<Path> each = files.iterator(); left > 0 && each.hasNext(); ) {
          // Otherwise a million empty files would all be counted.
          left -= Math.max(1024, each.next().toFile().length());
        }
      } catch (UncheckedIOException e) {
        return false; // a file was deleted meanwhile, or a tablespace has a lost+found
      }
    }
    return left > 0;
  }

  /** Lets a pass end, and does not wait for it. */
  @Override
  public void close() {
    wanted = Optional.empty();
  }
}
