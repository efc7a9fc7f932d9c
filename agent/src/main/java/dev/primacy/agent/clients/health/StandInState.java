package dev.primacy.agent.clients.health;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.cluster.ClusterConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpListener.Binding;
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
import javax.net.ssl.SSLContext;

/**
 * What an agent tells its {@link StandIn}, again and again. It replaces the configuration file,
 * which may have changed since the agent's start.
 *
 * @param confirmation what the managers last said about this node, and which nodes there are
 * @param binding JOIN in the last message of an agent that keeps its ports until the stand-in
 *     listens
 */
record StandInState(Host host, AgentReport report, ReportsReceived confirmation, Binding binding) {

  private static final Gson GSON = new Gson();

  /** Who shows a certificate on a port. */
  enum TlsMode {
    OFF,
    SERVER_ONLY,
    MUTUAL
  }

  /** The TLS of a port, with the paths of its files. */
  record Tls(TlsMode mode, String certificate, String key) {
    static final Tls OFF = new Tls(TlsMode.OFF, "", "");

    static Tls serverOnly(PostgresTls.KeyFiles files) {
      return new Tls(TlsMode.SERVER_ONLY, files.certificate().toString(), files.key().toString());
    }

    static Tls mutual(TlsFiles own) {
      return new Tls(TlsMode.MUTUAL, own.file().toString(), own.file().toString());
    }

    SSLContext createSslContext() throws IOException {
      return CredentialFiles.createSslContext(Path.of(certificate), Path.of(key));
    }
  }

  /** An open port of the agent. */
  record Port(Address address, Tls tls) {
    HttpListener open(Address at, Binding binding, ClusterId cluster, HttpHandler pages)
        throws IOException {
      return switch (tls.mode()) {
        case OFF -> AgentPages.serveHealth(at, binding, Optional.empty(), pages);
        case SERVER_ONLY ->
            AgentPages.serveHealth(at, binding, Optional.of(tls.createSslContext()), pages);
        case MUTUAL ->
            AgentPages.serve(
                at,
                binding,
                Optional.of(TlsFiles.open(Path.of(tls.certificate()), _ -> {})),
                cluster,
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
    out.writeUTF(binding.name());
    out.flush();
  }

  /** Returns empty once the agent has ended, also in the middle of a message. */
  static Optional<StandInState> readFrom(DataInputStream in) {
    try {
      return Optional.of(
          new StandInState(
              GSON.fromJson(in.readUTF(), Host.class),
              AgentReport.parseFrom(readMessage(in)),
              ReportsReceived.parseFrom(readMessage(in)),
              Binding.valueOf(in.readUTF())));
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
