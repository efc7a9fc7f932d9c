package dev.primacy.agent.clients.health;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.cluster.ClusterConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.ports.HttpListener;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.tls.CredentialFiles;
import dev.primacy.tls.TlsFiles;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What an agent tells its {@link StandIn}, again and again. It replaces the configuration file,
 * which may have changed since the agent's start.
 *
 * @param confirmation what the managers last said about this node, and which nodes there are
 */
record StandInState(Host host, AgentReport report, ReportsReceived confirmation) {

  private static final Gson GSON = new Gson();

  /**
   * An open port of the agent.
   *
   * @param tlsFiles none; or the agent's own file, if callers need a certificate too; or a
   *     certificate and its key
   */
  record Port(Address address, List<String> tlsFiles) {
    HttpListener open(Address at, ClusterId cluster, HttpHandler pages) throws IOException {
      List<Path> files = tlsFiles.stream().map(Path::of).toList();
      return switch (files.size()) {
        case 0 -> AgentPages.serveHealth(at, Optional.empty(), pages);
        case 1 ->
            AgentPages.serve(
                at, Optional.of(TlsFiles.open(files.getFirst(), _ -> {})), cluster, pages);
        default ->
            AgentPages.serveHealth(
                at,
                Optional.of(CredentialFiles.createSslContext(files.getFirst(), files.getLast())),
                pages);
      };
    }
  }

  /** The ports, and the way to a local session. */
  record Host(
      ClusterId cluster,
      List<Port> ports,
      String binDir,
      String dataDir,
      Address listen,
      String socketDir,
      String user,
      String database) {

    static Host of(ClusterId cluster, List<Port> ports, LocalServerSettings server) {
      return new Host(
          cluster,
          ports,
          server.binDir().toString(),
          server.dataDir().toString(),
          server.listen(),
          server.admin().socketDir().toString(),
          server.admin().user(),
          server.admin().database());
    }

    /** Returns settings that are good only for opening a session. */
    LocalServerSettings toSessionSettings() {
      Path unused = Path.of("/dev/null");
      return new LocalServerSettings(
          Path.of(binDir),
          Path.of(dataDir),
          Optional.empty(),
          unused,
          unused,
          unused,
          listen,
          List.of(),
          PostgresTls.OFF,
          new LocalServerSettings.Admin(Path.of(socketDir), user, database),
          new LocalServerSettings.Login("", unused),
          Map.of(),
          List.of(),
          List.of(),
          List.of(),
          ClusterConfiguration.DEFAULT,
          LocalServerSettings.Times.DEFAULT);
    }
  }

  void writeTo(DataOutputStream out) throws IOException {
    out.writeUTF(GSON.toJson(host));
    for (byte[] message : List.of(report.toByteArray(), confirmation.toByteArray())) {
      out.writeInt(message.length);
      out.write(message);
    }
    out.flush();
  }

  /** Returns empty once the agent has ended, also in the middle of a message. */
  static Optional<StandInState> readFrom(DataInputStream in) {
    try {
      return Optional.of(
          new StandInState(
              GSON.fromJson(in.readUTF(), Host.class),
              AgentReport.parseFrom(readMessage(in)),
              ReportsReceived.parseFrom(readMessage(in))));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static byte[] readMessage(DataInputStream in) throws IOException {
    byte[] message = new byte[in.readInt()];
    in.readFully(message);
    return message;
  }
}
