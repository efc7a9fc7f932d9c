package dev.primacy.ports;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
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
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HttpPortTest {
  @TempDir private Path directory;

  @Test
  void servesOnlyCallersWithACertificateAndTellsPlainOnesSo() throws Exception {
    Path file =
        TestCa.create(directory).issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    TlsFiles tls = TlsFiles.open(file, System.out::println);
    Set<CertificateRole> managers = Set.of(CertificateRole.MANAGER);
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {tls.createTrustManager(managers)}, null);
    HttpServer server =
        HttpPort.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.of(tls));
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    try {
      assertThat(firstLine(server, new Socket())).isEqualTo("HTTP/1.1 400 This port needs HTTPS");
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .doesNotContain("HTTP/");
      assertThat(
              firstLine(server, tls.createSslContext(managers).getSocketFactory().createSocket()))
          .isEqualTo("HTTP/1.1 200 OK");
    } finally {
      server.stop(0);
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
    HttpServer server =
        HttpPort.openToAll(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Optional.of(CredentialFiles.createSslContext(file, file)));
    server.start();
    try {
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .doesNotContain("HTTP/");
      Files.writeString(file, Files.readString(renewed));
      assertThat(firstLine(server, anonymous.getSocketFactory().createSocket()))
          .startsWith("HTTP/");
    } finally {
      server.stop(0);
    }
  }

  private static String firstLine(HttpServer server, Socket socket) {
    try (socket) {
      socket.connect(server.getAddress());
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      return String.valueOf(
          new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
              .readLine());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
