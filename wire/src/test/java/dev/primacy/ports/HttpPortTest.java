package dev.primacy.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.CredentialFiles;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpPortTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final InetAddress OTHER_HOST = InetAddress.ofLiteral("127.0.0.66");
  private static final InetSocketAddress ANY_PORT = new InetSocketAddress(HOST, 0);
  private static final HttpPage OK = _ -> HttpPage.Response.empty(200);
  // Less than slow callers would need to time out.
  private static final int TIMEOUT_MILLIS = 9_000;

  @TempDir private Path directory;
  private final List<Socket> strangers = new ArrayList<>();
  private final CompletableFuture<Boolean> mayAnswer = new CompletableFuture<>();

  @Test
  void servesOnlyCallersWithACertificate() throws Exception {
    Path file =
        TestCa.create(directory).issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    TlsFiles tls = TlsFiles.open(file, System.out::println);
    Set<CertificateRole> managers = Set.of(CertificateRole.MANAGER);
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {tls.createTrustManager(managers)}, null);
    HttpListener server = HttpPort.open(ANY_PORT, Optional.of(tls), OK);
    try {
      assertThat(firstLine(server, new Socket())).doesNotContain("HTTP/");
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
        HttpPort.openToAll(ANY_PORT, Optional.of(CredentialFiles.createSslContext(file, file)), OK);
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

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "GET / HTTP/1.1\r\nHost: ",
        "POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\n",
        "GET / HTTP/1.1\r\n\r\n"
      })
  void slowCallersKeepNoCheckOut(String said) throws IOException {
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), OK)) {
      connectStrangers(server, said);
      assertThat(firstLine(server, new Socket())).isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @Test
  void slowHandshakesKeepNoCheckOut() throws IOException {
    Path file =
        TestCa.create(directory).issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    TlsFiles tls = TlsFiles.open(file, System.out::println);
    SSLContext caller = tls.createSslContext(Set.of(CertificateRole.MANAGER));
    try (HttpListener server = HttpPort.open(ANY_PORT, Optional.of(tls), OK)) {
      connectStrangers(server, "\26\3\1"); // the beginning of a handshake
      assertThat(firstLine(server, caller.getSocketFactory().createSocket()))
          .isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "G"})
  void oneAddressCannotTakeTheConnectionsOfTheChecks(String said) throws Exception {
    CompletableFuture<Boolean> hasBegun = new CompletableFuture<>();
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), slowPage(hasBegun));
        Socket waiting = send(server, HOST, "OPTIONS /slow HTTP/1.0\r\n\r\n")) {
      var _ = hasBegun.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      for (int i = 0; i < 4100; i++) {
        strangers.add(send(server, OTHER_HOST, said));
      }
      assertThat(firstLine(server, new Socket())).isEqualTo("HTTP/1.1 200 OK");
      mayAnswer.complete(true);
      assertThat(waiting.getInputStream()).asString(UTF_8).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void oneAddressCannotTakeTheThreadsOfTheChecks() throws IOException {
    HttpPage page = slowPage(new CompletableFuture<>());
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), page)) {
      for (int i = 0; i < 200; i++) {
        strangers.add(send(server, OTHER_HOST, "GET /slow HTTP/1.0\r\n\r\n"));
      }
      assertThat(firstLine(server, new Socket())).isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @Test
  void oneCertificateCannotTakeTheThreadsOfAnotherAtItsAddress() throws IOException {
    TestCa ca = TestCa.create(directory);
    Set<CertificateRole> managers = Set.of(CertificateRole.MANAGER);
    SSLContext greedy = ca.issueAndOpen("client/greedy").createSslContext(managers);
    SSLContext other = ca.issueAndOpen("client/other").createSslContext(managers);
    Optional<TlsFiles> own = Optional.of(ca.issueAndOpen("manager/m1"));
    try (HttpListener server = HttpPort.open(ANY_PORT, own, slowPage(new CompletableFuture<>()))) {
      for (int i = 0; i < 51; i++) {
        Socket socket = greedy.getSocketFactory().createSocket(HOST, server.address().getPort());
        strangers.add(socket);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.getOutputStream().write("GET /slow HTTP/1.0\r\n\r\n".getBytes(UTF_8));
      }
      assertThat(firstLine(server, other.getSocketFactory().createSocket()))
          .isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @Test
  void aCallerMayEndItsSideBeforeTheAnswer() throws IOException {
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), OK);
        Socket check = send(server, HOST, "GET / HTTP/1.0\r\n\r\n")) {
      check.shutdownOutput();
      assertThat(check.getInputStream()).asString(UTF_8).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void callersThatLeaveBeforeTheirAnswerUseUpNoConnections() throws Exception {
    Semaphore hasBegun = new Semaphore(0);
    Semaphore hasLeft = new Semaphore(0);
    HttpPage page =
        _ -> {
          hasBegun.release();
          hasLeft.acquireUninterruptibly();
          return HttpPage.Response.of(200, "text/plain", "x");
        };
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), page)) {
      for (int i = 0; i < HttpListener.MAX_CONNECTIONS + 100; i++) {
        if (i == 50) { // a full port would soon close this one, as the oldest that is left
          strangers.add(send(server, HOST, "GET / HTTP/1.0\r\n"));
        }
        try (Socket caller = send(server, HOST, "GET / HTTP/1.0\r\n\r\n")) {
          assertThat(hasBegun.tryAcquire(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
          caller.setSoLinger(true, 0); // resets the connection, as HAProxy does
        }
        hasLeft.release();
      }
      hasLeft.release();
      strangers.getFirst().getOutputStream().write("\r\n".getBytes(UTF_8));
      assertThat(strangers.getFirst().getInputStream().readAllBytes())
          .asString(UTF_8)
          .startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void refusesALargeRequestAndAPathThatLooksLikeAHost() throws IOException {
    try (HttpListener server = HttpPort.openToAll(ANY_PORT, Optional.empty(), OK)) {
      assertThat(firstLine(server, new Socket(), "/" + "x".repeat(9000))).doesNotContain("HTTP/");
      assertThat(firstLine(server, new Socket(), "/ HTTP/1.0\r\nLong: " + "x".repeat(9000)))
          .doesNotContain("HTTP/");
      String body = "/ HTTP/1.0\r\nContent-Length: 20000\r\n\r\n" + "x".repeat(20_000);
      assertThat(firstLine(server, new Socket(), body)).doesNotContain("HTTP/");
      assertThat(firstLine(server, new Socket(), "//replica/")).startsWith("HTTP/1.1 400");
    }
  }

  @Test
  void aTakenPortLeaksNoFileDescriptor() throws IOException {
    var process = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    try (HttpListener first = HttpPort.openToAll(ANY_PORT, Optional.empty(), OK)) {
      long before = process.getOpenFileDescriptorCount();
      for (int i = 0; i < 200; i++) {
        assertThatThrownBy(() -> HttpPort.openToAll(first.address(), Optional.empty(), OK))
            .isInstanceOf(BindException.class);
      }
      assertThat(process.getOpenFileDescriptorCount()).isLessThan(before + 100);
    }
  }

  @AfterEach
  void closeStrangers() throws IOException {
    mayAnswer.complete(true);
    for (Socket stranger : strangers) {
      stranger.close();
    }
  }

  private void connectStrangers(HttpListener server, String said) throws IOException {
    for (int i = 0; i < 300; i++) {
      strangers.add(send(server, HOST, said));
    }
  }

  /** Returns a page that answers "/slow" only when the test allows it. */
  private HttpPage slowPage(CompletableFuture<Boolean> hasBegun) {
    return request -> {
      if (request.uri().getPath().equals("/slow")) {
        hasBegun.complete(true);
        var _ = mayAnswer.join();
      }
      return OK.respond(request);
    };
  }

  private static Socket send(HttpListener server, InetAddress from, String text)
      throws IOException {
    Socket socket = new Socket(HOST, server.address().getPort(), from, 0);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return socket;
  }

  private static String firstLine(HttpListener server, Socket socket) {
    return firstLine(server, socket, "/");
  }

  private static String firstLine(HttpListener server, Socket socket, String path) {
    try (socket) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(server.address());
      socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(UTF_8));
      return String.valueOf(
          new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
