package dev.primacy.agent.local;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.List;

/** Sets up servers as PostgreSQL's manual says, without any part of Primacy. */
public final class HandMadeServers {
  private static final DataTemplate EMPTY =
      new DataTemplate(server ->
          server
              .byHand()
              .initdb("--locale=C", "-E", "LATIN1", "--auth-local=peer", "--auth-host=md5"));

  private HandMadeServers() {}

  /**
   * Makes and starts a primary without checksums, with WAL files of 1 MB and a role {@code
   * replicator}.
   *
   * @param settings more lines for {@code postgresql.conf}
   */
  public static TestServer primary(TestServer server, String... settings)
      throws IOException, SQLException {
    EMPTY.copyTo(server);
    configure(server, server.config.dataDir(), settings);
    start(server);
    server.execute("create role replicator login replication password 'old secret'");
    return server;
  }

  /** Makes and starts a standby. Its slot and its application name are its node's name. */
  public static TestServer standby(TestServer server, TestServer primary, String... settings)
      throws IOException {
    String name = server.node.name();
    String source =
        "host=127.0.0.1 port=%d user=replicator password='old secret' application_name=%s"
            .formatted(primary.config.listen().port(), name);
    server.byHand().copyFrom(source, "-C", "-S", name);
    configure(server, DurableFiles.parentOf(primary.config.configFile()), settings);
    start(server);
    TestCluster.await()
        .until(
            () -> server.sql("select max(status) from pg_stat_wal_receiver").equals("streaming"));
    return server;
  }

  private static void configure(TestServer server, Path from, String... settings)
      throws IOException {
    LocalServerSettings config = server.config;
    if (!config.isConfigFileInDataDir()) {
      for (String name : List.of("postgresql.conf", "pg_hba.conf", "pg_ident.conf")) {
        String text = Files.readString(from.resolve(name)).replaceAll("(?m)^data_directory.*", "");
        Files.writeString(config.configFile().resolveSibling(name), text);
        Files.deleteIfExists(config.dataDir().resolve(name));
      }
      server.parameter("data_directory", config.dataDir().toString());
      server.parameter("hba_file", config.hbaFile().toString());
      server.parameter("ident_file", config.hbaFile().resolveSibling("pg_ident.conf").toString());
    }
    server.parameter("listen_addresses", config.listen().host());
    server.parameter("port", Integer.toString(config.listen().port()));
    server.parameter("unix_socket_directories", config.admin().socketDir().toString());
    server.parameter("shared_buffers", "16MB");
    server.parameter("max_connections", "40");
    Files.write(config.configFile(), List.of(settings), StandardOpenOption.APPEND);
  }

  /** Starts the server with {@code pg_ctl}, and with these options on its command line. */
  public static void start(TestServer server, String... options) throws IOException {
    String all = "-c config_file=" + server.config.configFile() + " " + String.join(" ", options);
    server.byHand().pgCtl("start", "-o", all);
  }
}
