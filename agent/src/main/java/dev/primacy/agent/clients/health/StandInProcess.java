package dev.primacy.agent.clients.health;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.RunningProcesses;
import dev.primacy.wire.ReportMapper;
import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this agent's {@link StandIn} and keeps it informed, and terminates that of the previous
 * agent. A node that no load balancer checks gets none, which saves its memory.
 */
public final class StandInProcess {

  private static final Logger LOGGER = LoggerFactory.getLogger(StandInProcess.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration BETWEEN_CHECKS = Duration.ofMinutes(1);
  private static final Duration BETWEEN_STARTS = Duration.ofSeconds(30);
  private static final Duration FOR_START = Duration.ofSeconds(20);
  private static final String JVM_OPTIONS =
      "-Xms8m -Xmn2m -Xmx32m -Xss512k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData"
          + " -XX:+ExitOnOutOfMemoryError --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
          + " -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=ERROR";

  private final ClusterId cluster;
  private final LocalServerSettings server;
  private final List<ProcessHandle> previous;
  private final BackgroundTask task = BackgroundTask.create("stand-in");
  private volatile Supplier<List<StandInState.Port>> ports = List::of;
  private volatile Optional<AgentReport> report = Optional.empty();
  private volatile ReportsReceived confirmation = ReportsReceived.getDefaultInstance();
  private volatile Optional<Process> process = Optional.empty();
  private volatile Deadline nextCheck = Deadline.after(Duration.ZERO);
  private volatile boolean isNeeded;
  private Deadline nextStart = Deadline.after(Duration.ZERO);

  /** The caller must have locked the state directory, so that no other agent uses it. */
  public StandInProcess(ClusterId cluster, LocalServerSettings server) {
    this.cluster = cluster;
    this.server = server;
    previous = ProcessHandle.allProcesses().filter(this::isStandIn).toList();
    isNeeded = !previous.isEmpty();
  }

  /** A zombie has no command line. */
  private boolean isStandIn(ProcessHandle other) {
    return RunningProcesses.readTitle((int) other.pid())
        .strip()
        .endsWith(StandIn.class.getName() + " " + server.stateDir());
  }

  boolean isPreviousRunning() {
    return previous.stream().anyMatch(this::isStandIn);
  }

  void terminatePrevious() {
    previous.forEach(ProcessHandle::destroyForcibly);
  }

  /** Takes each report of the agent. A busy server that misses one of its checks keeps its role. */
  public void onReport(AgentReport next) {
    report =
        report
            .filter(last ->
                next.server() instanceof ObservedServer.Unresponsive
                    && last.facts().incarnation() == next.facts().incarnation())
            .map(last -> next.with(last.facts()))
            .or(() -> Optional.of(next));
  }

  /** Takes each confirmation of a manager. */
  public void onConfirmation(ReportsReceived next) {
    confirmation = next;
  }

  /** A load balancer asks again soon, unlike a nightly job. */
  void onRoleCheck() {
    if (!nextCheck.hasPassed()) {
      isNeeded = true;
    }
    nextCheck = Deadline.after(BETWEEN_CHECKS);
  }

  void start(Supplier<List<StandInState.Port>> openPorts) {
    ports = openPorts;
    task.repeat(Duration.ZERO, INTERVAL, this::update);
  }

  private void update() throws IOException {
    if (process.filter(Process::isAlive).isPresent()) {
      sendState(process.get());
    } else if (isNeeded
        && nextStart.hasPassed()
        && !ports.get().isEmpty()
        && report
            .filter(last -> last.memory().managesServer() && last.facts().incarnation() != 0)
            .isPresent()) {
      nextStart = Deadline.after(BETWEEN_STARTS);
      startProcess();
    }
  }

  private void startProcess() throws IOException {
    List<String> command = new ArrayList<>(List.of(JVM_OPTIONS.split(" ", -1)));
    command.addFirst(System.getProperty("java.home") + "/bin/java");
    command.addAll(List.of(StandIn.class.getName(), server.stateDir().toString()));
    Process started =
        new ProgramRunner(command)
            .withEnvironment(Map.of("CLASSPATH", System.getProperty("java.class.path", "")))
            .start();
    process = Optional.of(started);
    sendState(started);
    try (BufferedReader output = started.inputReader()) {
      List<String> said = new ArrayList<>();
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        if (line.equals(StandIn.READY)) {
          LOGGER.info(
              "a stand-in (process {}) will answer the health checks while this agent restarts",
              started.pid());
          return;
        }
        said.add(line);
      }
      LOGGER.warn(
          "the stand-in has not started, so a load balancer may cut its clients if this agent restarts: {}",
          said);
    }
  }

  private void sendState(Process to) throws IOException {
    new StandInState(
            StandInState.Host.of(cluster, ports.get(), server),
            ReportMapper.write(report.orElseThrow(), ServerDetails.getDefaultInstance()),
            confirmation)
        .writeTo(new DataOutputStream(to.getOutputStream()));
  }

  /** Waits for a stand-in that is still starting. Call it before a planned end of the agent. */
  public void awaitReady() {
    task.enqueue(this::update);
    boolean _ = task.awaitIdle(FOR_START);
  }

  /** Lets the stand-in take each port as soon as it is free. */
  void handOver() {
    task.enqueue(() -> {
      if (process.isPresent()) {
        sendState(process.get());
        process.get().getOutputStream().close();
      }
    });
    task.shutDown();
    boolean _ = task.awaitIdle(INTERVAL);
  }

  /** Leaves no stand-in behind, because the managers have refused this agent. */
  public void dismiss() {
    task.cancel();
    boolean _ = task.awaitIdle(INTERVAL);
    process.ifPresent(Process::destroyForcibly);
    terminatePrevious();
  }
}
