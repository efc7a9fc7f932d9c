package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives a test three fresh hosts, and a directory for an operator's commands. It has only the files
 * of the release, with the archive unpacked. With the tag {@code rpm}, the hosts are like Rocky.
 *
 * <p>These tests run alone. Beside chaos, the three hosts would get less than half a core, and on a
 * slow machine their managers then elect no leader.
 */
@Tag("alone")
abstract class OnFreshHosts {

  static final Duration TIMEOUT = Duration.ofMinutes(3);
  static final String NOTHING_CHANGED = "(?s).*PLAY RECAP(?!.*changed=[1-9]).*";

  private static final Pattern COMMANDS = Pattern.compile("(?s)\n```sh\n(.*?)```");
  private static final Pattern PRIMARY = Pattern.compile("(pg[0-9]) is primary, and commits work");
  private static final Duration PAUSE = Duration.ofMillis(25);
  private static final int SOME_ROWS = 100;

  @TempDir static Path directory;
  static Optional<DebianHosts> hosts = Optional.empty();

  /** The hosts are removed afterwards, and their logs with them. */
  @RegisterExtension
  static final AfterTestExecutionCallback PRINT_LOGS_AFTER_FAILURE =
      test -> {
        if (test.getExecutionException().isPresent()) {
          System.out.println(shell("primacy status || true"));
          for (String name : DebianHosts.NAMES) {
            System.out.println(
                shell(
                    "timeout 30 ssh %s \"journalctl --lines 200 --unit 'primacy-*'\" || true"
                        .formatted(name)));
          }
        }
      };

  @BeforeAll
  static void createHosts(TestInfo test) throws IOException, InterruptedException {
    assertThat(DebianHosts.obstacle()).isEmpty();
    String image = test.getTags().contains("rpm") ? DebianHosts.buildRpmImage() : DebianHosts.IMAGE;
    hosts = Optional.of(new DebianHosts(directory, image));
    assertThat(hosts.orElseThrow().haveSystemd()).as("systemd runs in the containers").isTrue();
    for (Path file : ReleaseFiles.list("*")) {
      Files.createSymbolicLink(directory.resolve(file.getFileName()), file);
    }
    String _ = shell(commands(Path.of("../../docs/guides/installation.md")).getFirst());
  }

  /** Returns the operator's link to the Debian package, which a test may replace. */
  static Path findPackage() throws IOException {
    return directory.resolve(ReleaseFiles.find("*.deb").getFileName());
  }

  @AfterAll
  static void removeHosts() {
    hosts.ifPresent(DebianHosts::close);
    hosts = Optional.empty();
  }

  /** Returns the commands of a page, block by block. The pages name Debian 13's PostgreSQL. */
  static List<String> commands(Path page) throws IOException {
    String text =
        Files.readString(page).replaceAll("(?<=postgresql/)17|17(?=-main)", "" + POSTGRESQL);
    return COMMANDS.matcher(text).results().map(m -> m.group(1)).toList();
  }

  /**
   * The example inventory is for Debian 13. On another release, an operator changes its version.
   */
  static void choosePostgresql() throws IOException {
    Path variables = Files.createDirectories(directory.resolve("group_vars")).resolve("all.yml");
    if (DebianHosts.DEBIAN != 13) {
      Files.writeString(variables, "primacy_postgresql_version: " + POSTGRESQL);
    }
  }

  /**
   * Runs an operator's commands, and returns their output. They find the major version of the
   * hosts' PostgreSQL in {@code $major}.
   */
  static String shell(String commands) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("timeout", "1200", "bash", "-e", "-c", commands)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    DebianHosts all = hosts.orElseThrow();
    builder
        .environment()
        .merge(
            "PATH", all.bin() + ":" + directory.resolve("primacy"), (old, own) -> own + ":" + old);
    builder.environment().put("major", String.valueOf(POSTGRESQL));
    builder.environment().put("PRIMACY_JAVA_OPTS", "-Djdk.net.hosts.file=" + all.addresses());
    // Commands find the managers by the client file alone, and see no playground of another test.
    builder.environment().remove("PRIMACY_CERTIFICATES");
    builder.environment().remove("PRIMACY_MANAGERS");
    builder.environment().remove("PRIMACY_CLIENT_FILE");
    builder.environment().put("XDG_CONFIG_HOME", directory.resolve("config").toString());
    builder.environment().put("PRIMACY_PLAYGROUNDS", directory.toString());
    // Commands start from their cache, as on an operator's machine.
    builder.environment().remove("PRIMACY_CACHE");
    builder.environment().put("XDG_CACHE_HOME", Path.of("target").toAbsolutePath().toString());
    // Ansible's default without compression, and with less polling: all hosts share these cores.
    builder.environment().put("ANSIBLE_SSH_ARGS", "-o ControlMaster=auto -o ControlPersist=60s");
    // Otherwise Ansible reuses an open connection to any other host with the same name.
    builder.environment().put("ANSIBLE_SSH_CONTROL_PATH_DIR", directory.resolve("ssh").toString());
    Files.writeString(
        directory.resolve("ansible.cfg"), "[defaults]\ninternal_poll_interval = 0.02\n");
    builder.environment().put("ANSIBLE_INJECT_FACT_VARS", "false"); // as the guide exports it
    builder.environment().put("ANSIBLE_HOME", directory.resolve("ansible.home").toString());
    long begun = System.nanoTime();
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    assertThat(output).doesNotContain("[DEPRECATION WARNING]", "discovered Python interpreter");
    long seconds = Duration.ofNanos(System.nanoTime() - begun).toSeconds();
    if (seconds >= 5) {
      System.out.printf("took %d s: %s%n", seconds, commands.strip().lines().toList().getLast());
    }
    return output;
  }

  /** Waits until no problem is left, and returns the name of the primary. */
  static String awaitSteady() throws IOException, InterruptedException {
    return awaitSteady("");
  }

  /** The same, with more options for {@code primacy check}. */
  static String awaitSteady(String options) throws IOException, InterruptedException {
    String said = shell("primacy check --wait " + TIMEOUT.toSeconds() + " " + options);
    Matcher primary = PRIMARY.matcher(said);
    assertThat(primary.find()).as(said).isTrue();
    return primary.group(1);
  }

  /** Creates the database of an application. */
  static ConnectionString createDatabase(String primary) throws IOException, InterruptedException {
    shell(
        """
        ssh root@%s 'sudo -u postgres psql -h /run/postgresql -c "create role app login password '"'secret'"'" \
          -c "create database app owner app"'
        """
            .formatted(primary));
    return onAllNodes("app", "secret");
  }

  /** Leads the role {@code app} to the primary. */
  static ConnectionString onAllNodes(String database, String password) {
    List<Address> addresses =
        DebianHosts.NAMES.stream()
            .map(name -> new Address(DebianHosts.address(name), 5432))
            .toList();
    return new ConnectionString(addresses, "app", database, password);
  }

  /** Writes from now on, as an application does. */
  static ChaosWriter startWriter(ConnectionString database) throws SQLException {
    return writing(ChaosWriter.start(database, PAUSE));
  }

  /** The same, for where no call may fail. Three hosts on one machine may stall for a second. */
  static ChaosWriter startWriterWithLongTimeout(ConnectionString database) throws SQLException {
    return writing(ChaosWriter.start(database, PAUSE, Duration.ofSeconds(5)));
  }

  private static ChaosWriter writing(ChaosWriter writer) {
    assertThat(writer.awaitMore(SOME_ROWS, TIMEOUT)).isTrue();
    return writer;
  }

  /** Fails if the cluster has lost an acknowledged row. */
  static void assertNothingLost(ChaosWriter writer) throws SQLException {
    AcknowledgedWriter.Comparison rows = writer.compare();
    System.out.println(rows.acknowledged() + " rows acknowledged, lost " + rows.lost());
    assertThat(rows.lost()).isEmpty();
  }

  /** Identifies the running PostgreSQL of a host. */
  static String postmaster(String host) throws IOException, InterruptedException {
    return shell("ssh %s head -n 3 /var/lib/postgresql/orders/postmaster.pid".formatted(host));
  }
}
