package dev.primacy.cli.inspect;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Topology;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.PlaygroundDiscoveryFile;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Driver;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.tls.TlsFiles;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dsn} command: prints a connection string that always reaches the current primary. */
@Command(
    name = "dsn",
    description = "Prints a connection string that always reaches the current primary.")
public final class DsnCommand extends RemoteCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--for",
      paramLabel = "DRIVER",
      description = "libpq (the default), uri, jdbc, sqlalchemy, go (pgx) or node (pg-native).")
  private Driver driver = Driver.LIBPQ;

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
  public void run(ManagerClient managers) {
    Topology topology = managers.resolveCluster(cluster.name());
    if (topology.getNodesCount() == 0) {
      throw new CommandFailure(
          Exit.FAILED,
          "cluster %s has no node yet; start its agents: systemctl start primacy-agent"
              .formatted(topology.getCluster()));
    }
    if (topology.getPhase() == Phase.PHASE_FOLLOWING) {
      context.printMessage(
          "%s is a standby cluster, so this connects only once the site takes the writes; for both sites, see docs/guides/second-site.md"
              .formatted(topology.getCluster()));
    }
    ConnectionString dsn = ConnectionString.of(topology);
    ConnectionString login =
        remote.findPlayground().map(marker -> addPlaygroundLogin(dsn, marker)).orElse(dsn);
    context
        .out()
        .println(
            formatForDriver(
                database.isEmpty()
                    ? login
                    : login.withLogin(login.user(), database, login.password())));
  }

  private String formatForDriver(ConnectionString dsn) {
    if (driver == Driver.NODE) {
      context.printMessage(
          "node-postgres needs pg-native for this, as new pg.native.Pool({nativeConnectionString});"
              + " without it, connect through a pooler");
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
