package dev.primacy.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.CredentialFiles;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpPortTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @TempDir private Path directory;

  @Test
  void servesOnlyCallersWithACertificateAndTellsPlainOnesSo() throws Exception {
    Path file =
        TestCa.create(directory).issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    TlsFiles tls = TlsFiles.open(file, System.out::println);
    Set<CertificateRole> managers = Set.of(CertificateRole.MANAGER);
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {tls.createTrustManager(managers)}, null);
    HttpListener server =
        HttpPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Binding.ALONE,
            Optional.of(tls),
            Thread::startVirtualThread,
            exchange -> exchange.sendResponseHeaders(200, -1));
    try {
      assertThat(firstLine(server, new Socket())).isEqualTo("HTTP/1.1 400 This port needs HTTPS");
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .doesNotContain("HTTP/");
      assertThat(
              firstLine(server, tls.createSslContext(managers).getSocketFactory().createSocket()))
          .isEqualTo("HTTP/1.1 200 OK");
    } finally {
      server.close();
    }
  }

  @Test
  void aPortForAllAsksForNoCertificateAndFollowsARenewal() throws Exception {
    TestCa ca = TestCa.create(directory);
    Path renewed = ca.issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    Path file = ca.issue(new CertificateHolder(CertificateRole.OPERATOR, "other"), 1);
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(
        null,
        new TrustManager[] {
          TlsFiles.open(renewed, System.out::println)
              .createTrustManager(Set.of(CertificateRole.MANAGER))
        },
        null);
    HttpListener server =
        HttpPort.openToAll(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Binding.ALONE,
            Optional.of(CredentialFiles.createSslContext(file, file)),
            Thread::startVirtualThread,
            exchange -> exchange.sendResponseHeaders(200, -1));
    try {
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .doesNotContain("HTTP/");
      Files.writeString(file, Files.readString(renewed));
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .startsWith("HTTP/");
    } finally {
      server.close();
    }
  }

  /** The strangers have the caller's address, as behind a NAT. */
  @ParameterizedTest
  @ValueSource(strings = {"", "GET / HTTP/1.1\r\nHost: ", "GET / HTTP/1.1\r\n\r\n"})
  void idleConnectionsKeepNoCallerOut(String said) throws IOException {
    HttpListener server =
        HttpPort.openToAll(
            ANY_PORT,
            Binding.ALONE,
            Optional.empty(),
            Thread::startVirtualThread,
            exchange -> exchange.sendResponseHeaders(200, -1));
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 500; i++) {
        idle.add(new Socket(ANY_PORT.getAddress(), server.address().getPort()));
        idle.getLast().getOutputStream().write(said.getBytes(StandardCharsets.UTF_8));
      }
      Socket check = new Socket();
      check.setSoTimeout(10_000); // far less than the idle ones would need to expire
      assertThat(firstLine(server, check)).startsWith("HTTP/");
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
      server.close();
    }
  }

  @Test
  void aFloodClosesOnlyItsOwnConnections() throws IOException {
    List<Socket> flood = new ArrayList<>();
    try (HttpListener server =
            HttpPort.openToAll(
                ANY_PORT,
                Binding.ALONE,
                Optional.empty(),
                Thread::startVirtualThread,
                exchange -> exchange.sendResponseHeaders(200, -1));
        Socket slow = new Socket(ANY_PORT.getAddress(), server.address().getPort())) {
      for (int i = 0; i < 110; i++) {
        flood.add(
            new Socket(
                ANY_PORT.getAddress(), slow.getPort(), InetAddress.ofLiteral("127.0.0.66"), 0));
      }
      assertThat(flood.getFirst().getInputStream().read()).isNegative();
      slow.getOutputStream().write("GET / HTTP/1.0\n\n".getBytes(StandardCharsets.UTF_8));
      assertThat(slow.getInputStream()).asString(StandardCharsets.UTF_8).startsWith("HTTP/1.1 200");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }

  private static String firstLine(HttpListener server, Socket socket) {
    try (socket) {
      socket.connect(server.address());
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      return String.valueOf(
          new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
              .readLine());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
