package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.EffectiveUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The operating system user that runs the processes. It is the caller, or an unprivileged user if
 * the caller is root, because PostgreSQL refuses to run as root.
 *
 * @param name the user's name, which is also the name of the database's superuser, for peer
 *     authentication
 * @param prefix the words to put before a command so that it runs as that user; empty for the
 *     caller
 */
public record OsUser(String name, List<String> prefix) {

  private static final Path PASSWD = Path.of("/etc/passwd");
  private static final String NOBODY = "nobody";
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final String MAX_READ_BYTES = "16384";

  /** The search path of the programs that run as this user. */
  static final String PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

  public OsUser {
    prefix = List.copyOf(prefix);
  }

  /** Returns the user for a test or a benchmark, whose tools expect the account postgres. */
  public static OsUser forTests() {
    return choose(List.of("postgres", NOBODY));
  }

  /**
   * Returns the user for a playground. Root never chooses postgres, which may own real databases.
   */
  public static OsUser forPlayground() {
    return choose(List.of(NOBODY));
  }

  private static OsUser choose(List<String> unprivileged) {
    String caller = System.getProperty("user.name", "");
    if (!isRoot()) {
      return new OsUser(caller, List.of());
    }
    try {
      return findUnprivilegedUser(
          unprivileged, Files.readAllLines(PASSWD), ProgramRunner.find("setpriv").isPresent());
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "cannot read " + PASSWD + "; run this as an ordinary user");
    }
  }

  static OsUser findUnprivilegedUser(List<String> names, List<String> passwd, boolean hasSetpriv) {
    for (String user : names) {
      Optional<String> group = findGroupId(passwd, user);
      if (group.isPresent()) {
        return new OsUser(
            user,
            hasSetpriv
                ? List.of(
                    "setpriv",
                    "--reuid=" + user,
                    "--regid=" + group.get(),
                    "--clear-groups",
                    "--inh-caps=-all",
                    "--")
                : List.of("runuser", "-u", user, "--"));
      }
    }
    throw new CommandFailure(
        Exit.CONFIGURATION,
        "PostgreSQL refuses to run as root, and there is no user nobody; run this as an ordinary user");
  }

  /** Returns the ID of the user's primary group. */
  private static Optional<String> findGroupId(List<String> passwd, String user) {
    return passwd.stream()
        .map(line -> line.split(":", -1))
        .filter(fields -> fields.length > 3 && fields[0].equals(user))
        .map(fields -> fields[3])
        .findFirst();
  }

  /** Whether this program runs as root. */
  public static boolean isRoot() {
    return EffectiveUser.isRoot();
  }

  /** Returns the command with the words before it that run it as this user. */
  public List<String> wrapCommand(List<String> command) {
    List<String> whole = new ArrayList<>(prefix);
    whole.addAll(command);
    return List.copyOf(whole);
  }

  /** Like {@link #wrapCommand}, but another user gets neither root's terminal nor its variables. */
  List<String> isolateCommand(List<String> command) {
    List<String> whole =
        new ArrayList<>(isCaller() ? List.of() : List.of("setsid", "env", "-i", "PATH=" + PATH));
    whole.addAll(wrapCommand(command));
    return List.copyOf(whole);
  }

  /**
   * Reads the last lines of a file with this user's rights, because this user could have replaced
   * it by a link. Returns none if it cannot be read.
   */
  List<String> readLastLines(Path file) {
    List<String> tail = List.of("tail", "-c", MAX_READ_BYTES, file.toString());
    ProgramRunner.Ended ended = ProgramRunner.run(isolateCommand(tail), "", READ_TIMEOUT);
    return ended.succeeded() ? ended.output().lines().toList() : List.of();
  }

  /** Whether this user could send a signal to the process without root's help. */
  boolean maySignal(ProcessHandle process) {
    return isCaller() || process.info().user().equals(Optional.of(name));
  }

  public boolean isCaller() {
    return prefix.isEmpty();
  }
}
