package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
  private static final List<String> UNPRIVILEGED = List.of("postgres", "nobody");

  public OsUser {
    prefix = List.copyOf(prefix);
  }

  /** Returns the user for the processes that this program starts. */
  public static OsUser forCaller() {
    String caller = System.getProperty("user.name", "");
    if (!isRoot()) {
      return new OsUser(caller, List.of());
    }
    try {
      return findUnprivilegedUser(
          Files.readAllLines(PASSWD), ProgramRunner.find("setpriv").isPresent());
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "cannot read " + PASSWD + "; run this as an ordinary user");
    }
  }

  static OsUser findUnprivilegedUser(List<String> passwd, boolean hasSetpriv) {
    for (String user : UNPRIVILEGED) {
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
        "PostgreSQL refuses to run as root, and there is no user postgres or nobody; run this as an"
            + " ordinary user");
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
    return System.getProperty("user.name", "").equals("root");
  }

  /** Returns the command with the words before it that run it as this user. */
  public List<String> wrapCommand(List<String> command) {
    List<String> whole = new ArrayList<>(prefix);
    whole.addAll(command);
    return List.copyOf(whole);
  }

  boolean isCaller() {
    return prefix.isEmpty();
  }
}
