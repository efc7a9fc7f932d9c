package dev.primacy.benchmarks.applications;

import dev.primacy.client.PrimacyDataSource;
import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.PGProperty;

/** Connects by each way in, with what {@code primacy dsn} and the guide give to a user. */
final class SessionSources implements AutoCloseable {
  private static final Pattern HOSTS_AND_PORTS = Pattern.compile("\\b(host|port)=(\\S+)");

  private final ChaosCluster cluster;
  private final ApplicationSetup setup;
  private final ConnectionString login;
  private final PrimacyDataSource dataSource = new PrimacyDataSource();

  SessionSources(ChaosCluster cluster, ApplicationSetup setup) {
    this.cluster = cluster;
    this.setup = setup;
    this.login = cluster.connectionString();
  }

  Session.Source open(WayIn way) throws IOException {
    return switch (way) {
      case PGBOUNCER -> openLibpq("--through=pgbouncer");
      case HAPROXY -> openLibpq("--through=haproxy");
      case DATA_SOURCE -> openDataSource();
      case LIBPQ -> openLibpq();
    };
  }

  /**
   * Libpq takes the first host that answers. So half of the clients list the hosts in reverse, and
   * each fault meets clients of both poolers.
   */
  private Session.Source openLibpq(String... options) {
    String forward =
        "%s user=%s password=%s".formatted(runDsn(options), login.user(), login.password());
    String backward = reverseHosts(forward);
    return client -> LibpqSession.open(client % 2 == 0 ? forward : backward);
  }

  private static String reverseHosts(String connectionString) {
    return HOSTS_AND_PORTS
        .matcher(connectionString)
        .replaceAll(list ->
            list.group(1)
                + "="
                + String.join(",", List.of(list.group(2).split(",", -1)).reversed()));
  }

  private String runDsn(String... options) {
    List<String> command =
        new ArrayList<>(
            List.of(System.getProperty("primacy.launcher"), "dsn", "--database", login.database()));
    command.addAll(List.of(options));
    ProgramRunner.Ended ended =
        new ProgramRunner(command)
            .withEnvironment(cluster.buildOperatorEnvironment())
            .runWithInput("", Deadline.after(setup.timeout()));
    if (!ended.succeeded()) {
      throw new CommandFailure(Exit.FAILED, "primacy dsn has failed: " + ended.output());
    }
    return ended.lastLine();
  }

  /** There is no HikariCP in front, because it would replace cut connections unseen. */
  private Session.Source openDataSource() throws IOException {
    Properties documented = setup.openGuide().readProperties("dataSourceClassName");
    for (PGProperty property : PGProperty.values()) {
      String value = documented.getProperty("dataSource." + property.getName());
      if (value != null) {
        dataSource.setProperty(property, value);
      }
    }
    dataSource.setManagers(
        cluster.plan().managerAddresses().stream()
            .map(Address::toString)
            .collect(Collectors.joining(",")));
    dataSource.setCluster(cluster.plan().cluster().name());
    dataSource.setDatabaseName(login.database());
    return _ -> new JdbcSession(dataSource.getConnection(login.user(), login.password()));
  }

  @Override
  public void close() {
    dataSource.close();
  }
}
