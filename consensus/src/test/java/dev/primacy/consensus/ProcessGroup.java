package dev.primacy.consensus;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.ratis.MemberProcess;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.core.TestPorts;
import dev.primacy.core.id.ManagerId;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** A group whose members are processes of their own, so that they can be killed. */
public final class ProcessGroup implements AutoCloseable {

  static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);

  private final Path root;
  private final Map<String, String> settings;
  private final BiConsumer<String, String> onApplied;
  private final SortedMap<String, Member> members = new TreeMap<>();
  private final SortedMap<String, Running> running = new ConcurrentSkipListMap<>();
  private final UUID groupId;

  /** What a member said after the first word, and when, by {@code System.nanoTime()}. */
  public record Line(String text, long nanos) {}

  /** A started member. */
  public final class Running {

    private final String id;
    private final Process process;
    private final Map<String, Line> lastByWord = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<String>> unanswered = new ConcurrentHashMap<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private long requests;

    private Running(String id, Process process) {
      this.id = id;
      this.process = process;
      Thread.ofPlatform().daemon().start(this::read);
    }

    private void read() {
      try (BufferedReader out = process.inputReader(UTF_8)) {
        for (String line = out.readLine(); line != null; line = out.readLine()) {
          onLine(line);
        }
      } catch (IOException e) {
        System.out.println(id + ": " + e);
      } finally {
        end.complete("unknown");
      }
    }

    private void onLine(String line) {
      String word = line.split(" ", 2)[0];
      String text = line.substring(word.length()).strip();
      lastByWord.put(word, new Line(text, System.nanoTime()));
      switch (word) {
        case "applied" -> onApplied.accept(id, text);
        case "answer" -> {
          String[] parts = text.split(" ", 2);
          Objects.requireNonNull(unanswered.remove(parts[0]))
              .complete(parts.length > 1 ? parts[1] : "");
        }
        case "state" -> {} // too many to print
        default -> System.out.println(id + ": " + line);
      }
    }

    /** The last line that begins with {@code word}. */
    public Optional<Line> last(String word) {
      return Optional.ofNullable(lastByWord.get(word));
    }

    /** Sends a request of {@link MemberProcess}. If that ends first, the answer is "unknown". */
    public synchronized CompletableFuture<String> ask(String request) {
      String number = Long.toString(++requests);
      CompletableFuture<String> answer = new CompletableFuture<>();
      unanswered.put(number, answer);
      try {
        process.outputWriter(UTF_8).append(number + " " + request + "\n").flush();
      } catch (IOException e) {
        // The process has ended.
      }
      return answer.applyToEither(end, Function.identity());
    }

    public int countUnanswered() {
      return unanswered.size();
    }

    /** Says why this member takes no part any more, if that is so. */
    public Optional<String> findFailure() {
      return end.isDone() ? Optional.of("its process has ended") : last("failed").map(Line::text);
    }
  }

  private ProcessGroup(
      Path root, int size, Map<String, String> settings, BiConsumer<String, String> onApplied)
      throws IOException {
    this.root = root;
    this.settings = settings;
    this.onApplied = onApplied;
    for (int i = 1; i <= size; i++) {
      members.put("m" + i, Member.forBootstrap(new ManagerId("m" + i), reserveAddress(), ""));
    }
    groupId = bootstrap();
  }

  /**
   * @param timeout so long at least a member waits for a silent leader
   */
  static ProcessGroup of(Path root, int size, Duration timeout) throws IOException {
    Map<String, String> settings =
        Map.of(
            "raft.server.rpc.timeout.min", timeout.toMillis() + "ms",
            "raft.server.rpc.timeout.max", timeout.toMillis() * 3 / 2 + "ms");
    return of(root, size, settings, (_, _) -> {});
  }

  /**
   * @param settings those of Ratis that differ from the product's
   * @param onApplied gets a member's id and its line about an entry
   */
  public static ProcessGroup of(
      Path root, int size, Map<String, String> settings, BiConsumer<String, String> onApplied)
      throws IOException {
    ProcessGroup group = new ProcessGroup(root, size, settings, onApplied);
    for (String id : group.members.keySet()) {
      group.start(id);
    }
    return group;
  }

  private static String reserveAddress() throws IOException {
    return "127.0.0.1:" + TestPorts.reserve();
  }

  private UUID bootstrap() throws IOException {
    List<Member> first = List.copyOf(members.values());
    List<UUID> groups = new ArrayList<>();
    for (String id : members.keySet()) {
      groups.add(release(RaftDirectory.bootstrap(root.resolve(id), new ManagerId(id), first, 1)));
    }
    return groups.getFirst();
  }

  /** Leaves a new directory to the member's process, and returns the id of its group. */
  private static UUID release(OpenResult opening) {
    if (!(opening instanceof OpenResult.Ready(RaftDirectory directory))) {
      throw new AssertionError(opening);
    }
    directory.close();
    return directory.groupId();
  }

  /** Starts a new name, or the next incarnation of an old one. The group has yet to add it. */
  public Member startNewcomer(String id) throws IOException {
    Member old = members.get(id);
    Member newcomer =
        old == null
            ? new Member(new ManagerId(id), 1, reserveAddress(), "")
            : new Member(old.id(), old.incarnation() + 1, old.address(), "");
    members.put(id, newcomer);
    release(RaftDirectory.join(root.resolve(id), newcomer, groupId));
    start(id);
    return newcomer;
  }

  public void start(String id) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // As the launcher starts a manager.
                "-Xmx64m",
                "-Xss512k",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty("java.class.path"),
                MemberProcess.class.getName(),
                id,
                root.resolve(id).toString(),
                member(id).address()));
    settings.forEach((key, value) -> command.add(key + "=" + value));
    running.put(id, new Running(id, new ProcessBuilder(command).redirectErrorStream(true).start()));
  }

  public Member member(String id) {
    return Objects.requireNonNull(members.get(id));
  }

  public Running get(String id) {
    return Objects.requireNonNull(running.get(id));
  }

  /**
   * Sends SIGKILL to the processes, and waits until they have ended and all their lines are read.
   */
  public void kill(String... ids) {
    // Process.destroyForcibly would also discard the lines that are still in the pipe.
    for (String id : ids) {
      get(id).process.toHandle().destroyForcibly();
    }
    for (String id : ids) {
      get(id).process.onExit().join();
      get(id).end.join();
      running.remove(id);
    }
  }

  /** Finds a member that takes itself for the leader. It may be wrong. */
  public Optional<String> findLeader() {
    return running.values().stream()
        .filter(member -> member.last("leader").filter(l -> l.text().equals(member.id)).isPresent())
        .map(member -> member.id)
        .findFirst();
  }

  /** Waits until one member has proven its leadership and all running members follow it. */
  String leader() {
    return leaderSince(Long.MIN_VALUE);
  }

  /** The same, of a leadership that was proven after {@code nanos}. */
  String leaderSince(long nanos) {
    return await()
        .atMost(WAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> agreed(nanos), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<String> agreed(long nanos) {
    List<String> named = listDistinct("leader");
    if (named.size() != 1) {
      return Optional.empty();
    }
    String id = named.getFirst();
    return Optional.ofNullable(running.get(id))
        .filter(member -> member.last("leads").filter(l -> l.nanos() > nanos).isPresent())
        .map(_ -> id);
  }

  /** Lists the different texts that the running members have last said after {@code word}. */
  public List<String> listDistinct(String word) {
    return running.values().stream()
        .map(member -> member.last(word).map(Line::text).orElse(""))
        .distinct()
        .toList();
  }

  /** Waits for a leader that proves itself after {@code nanos}; how long after. */
  long millisToLeaderSince(long nanos) {
    Line proven = get(leaderSince(nanos)).last("leads").orElseThrow();
    return (proven.nanos() - nanos) / 1_000_000;
  }

  void awaitState(long expected) {
    await()
        .atMost(WAIT_TIMEOUT)
        .until(() -> listDistinct("state").stream().allMatch(s -> s.startsWith(expected + " ")));
  }

  void submit(String id, long number) {
    var _ = get(id).ask("submit " + number);
  }

  public List<String> ids() {
    return List.copyOf(running.keySet());
  }

  public List<Running> listRunning() {
    return List.copyOf(running.values());
  }

  @Override
  public void close() {
    kill(ids().toArray(String[]::new));
  }
}
