package dev.primacy.cli.inspect;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.PlaygroundDiscoveryFile;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Driver;
import dev.primacy.operatorclient.ConnectionString.Target;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.pooler.pgbouncer.ReaderSettings;
import dev.primacy.tls.TlsFiles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dsn} command: prints a connection string that survives the loss of any host. */
@Command(
    name = "dsn",
    description =
        "Prints a connection string with all nodes or all poolers, which always reaches the current primary or a standby.")
public final class DsnCommand extends RemoteCommand {

  private static final Comparator<TopologyNode> PRIMARY_LAST =
      Comparator.comparing(node -> node.getRole() == Role.ROLE_PRIMARY);

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--for",
      paramLabel = "DRIVER",
      description = "libpq (the default), uri, jdbc, sqlalchemy, go (pgx) or node (pg-native).")
  private Driver driver = Driver.LIBPQ;

  @Option(
      names = "--through",
      paramLabel = "POOLER",
      description =
          "Name all poolers of this kind, pgbouncer or haproxy, instead of the nodes. This needs an"
              + " operator's certificate, which may be read-only.")
  private ClusterPoolers.@Nullable Program through;

  @Option(
      names = "--readers",
      description =
          "Lead to a standby instead of the primary. Through PgBouncer, this adds _ro to the name of the database.")
  private boolean isForReaders;

  @Option(names = "--database", paramLabel = "NAME", description = "The database to connect to.")
  private String database = "";

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description =
          "Require TLS, and verify the server with the CAs in this file on the application's host,"
              + " such as a copy of roots.pem.")
  private String caFile = "";

  DsnCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (isForPgBouncerReaders() && database.isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE,
          "PgBouncer tells readers from writers by their database, so name it, such as: --database shop");
    }
  }

  private boolean isForPgBouncerReaders() {
    return isForReaders && through == ClusterPoolers.Program.PGBOUNCER;
  }

  @Override
  public void run(ManagerClient managers) {
    Topology topology = managers.resolveCluster(cluster.name());
    if (topology.getNodesCount() == 0) {
      throw new CommandFailure(
          Exit.FAILED,
          "cluster %s has no node yet; start its agents: systemctl start primacy-agent"
              .formatted(topology.getCluster()));
    }
    if (topology.getPhase() == Phase.PHASE_FOLLOWING && !isForReaders) {
      context.printMessage(
          "%s is a standby cluster, so this %s only once the site takes the writes; for both sites, see docs/guides/second-site.md"
              .formatted(
                  topology.getCluster(),
                  through == ClusterPoolers.Program.PGBOUNCER ? "can write" : "connects"));
    }
    ConnectionString dsn =
        through == null
            ? buildForNodes(managers, topology)
            : ClusterPoolers.of(topology.getCluster(), managers.fetchStatus(topology.getCluster()))
                .buildString(through, isForReaders, context::printMessage);
    ConnectionString login =
        remote.findPlayground().map(marker -> addPlaygroundLogin(dsn, marker)).orElse(dsn);
    String name = isForPgBouncerReaders() ? database + ReaderSettings.SUFFIX : database;
    context
        .out()
        .println(
            formatForDriver(
                database.isEmpty()
                    ? login
                    : login.withLogin(login.user(), name, login.password())));
  }

  private ConnectionString buildForNodes(ManagerClient managers, Topology topology) {
    mentionPoolers(managers, topology.getCluster());
    return isForReaders ? buildForReaders(topology) : ConnectionString.of(topology);
  }

  /**
   * The primary is always named, and last: it is the fallback, and a standby after a switchover.
   */
  private ConnectionString buildForReaders(Topology topology) {
    List<Address> addresses = new ArrayList<>();
    for (TopologyNode node : topology.getNodesList().stream().sorted(PRIMARY_LAST).toList()) {
      if (node.getMayServeReads() || node.getRole() == Role.ROLE_PRIMARY) {
        Address.parse(node.getAddress()).ifPresent(addresses::add);
      } else {
        context.printMessage(
            "the string lacks %s, which serves no reads now; if it should, print the string again once it does"
                .formatted(node.getName()));
      }
    }
    if (addresses.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "no node of %1$s serves reads now; to see why: primacy status %1$s"
              .formatted(topology.getCluster()));
    }
    return new ConnectionString(addresses, Target.STANDBY, "", "", "");
  }

  private void mentionPoolers(ManagerClient managers, String name) {
    // A manager would refuse the status to an application, and log a warning.
    if (managers.hasClientCertificate()) {
      return;
    }
    try {
      StatusRequest request = StatusRequest.newBuilder().setCluster(name).build();
      ClusterPoolers.of(name, managers.query(operator -> operator.status(request)))
          .describeOptions(isForReaders)
          .ifPresent(options ->
              context.printMessage(
                  "this string bypasses the poolers; to use them, add " + options));
    } catch (CommandFailure _) {
      // The string for the nodes is right without this hint.
    }
  }

  private String formatForDriver(ConnectionString dsn) {
    if (driver == Driver.NODE) {
      context.printMessage(
          "node-postgres needs pg-native for this, as new pg.native.Pool({nativeConnectionString});"
              + " without it, connect to one address, such as a pooler's");
    }
    if (driver == Driver.JDBC) {
      context.printMessage(
          "an open JDBC connection waits long for a silent host: add &socketTimeout=SECONDS, longer"
              + " than your longest query, or use PrimacyDataSource");
    }
    if (driver == Driver.GO) {
      context.printMessage(
          "pgx waits long for a silent host: give each query a context with a deadline");
    }
    if (driver == Driver.GO && dsn.target() == Target.PGBOUNCER) {
      context.printMessage(
          "pgx prepares its statements: that needs PgBouncer 1.21 or newer, with max_prepared_statements above 0");
    }
    return dsn.format(driver, caFile.isEmpty() ? findPlaygroundRoots() : caFile);
  }

  private String findPlaygroundRoots() {
    return remote
        .findPlayground()
        .flatMap(PlaygroundDiscoveryFile::findTlsDirectory)
        .map(directory -> directory.resolve(TlsFiles.ROOTS).toString())
        .orElse("");
  }

  private ConnectionString addPlaygroundLogin(
      ConnectionString dsn, PlaygroundDiscoveryFile marker) {
    Optional<String> password = marker.readPassword();
    if (password.isEmpty()) {
      context.printMessage(
          "the connection string has no password, because this user may not read %s"
              .formatted(marker.passwordFile()));
    }
    return dsn.withLogin(
        LocalClusterLayout.APPLICATION, LocalClusterLayout.APPLICATION, password.orElse(""));
  }
}
