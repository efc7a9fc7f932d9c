package dev.primacy.monitor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class ConnectionProbeTest {

  // A busy machine must not decide these tests.
  private static final ConnectionProbe WITH_LONG_TIMEOUT =
      new ConnectionProbe(Duration.ofSeconds(20), Duration.ofSeconds(20));

  @Test
  void aServerThatAsksForAPasswordIsAlive() throws Exception {
    assertThat(probe("R\0\0\0\u0017\0\0\0\nSCRAM-SHA-256\0\0")).contains(Answer.ANSWERED);
  }

  @Test
  void aServerWhoseRulesLackTheProbeIsAlive() throws Exception {
    String error = "SFATAL\0C28000\0Mno pg_hba.conf entry for host \"10.0.0.12\"\0\0";
    assertThat(probe("E\0\0\0" + (char) (error.length() + 4) + error)).contains(Answer.REJECTED);
  }

  @Test
  void aServerThatShutsDownServesNobody() throws Exception {
    String error = "SFATAL\0C57P03\0Mthe database system is shutting down\0\0";
    assertThat(probe("E\0\0\0" + (char) (error.length() + 4) + error)).contains(Answer.REFUSED);
  }

  @Test
  void aServerThatCannotForkIsAlive() throws Exception {
    assertThat(probe("Ecould not fork new process for connection\n\0")).contains(Answer.REJECTED);
  }

  @Test
  void anotherProgramOnThePortSaysNothingAboutTheServer() throws Exception {
    assertThat(probe("HTTP/1.1 400 Bad Request\r\n\r\n")).isEmpty();
  }

  @Test
  void aConnectionThatEndsWithoutAnAnswerIsAReset() throws Exception {
    assertThat(probe("")).contains(Answer.RESET);
  }

  /** What the probe concludes from this answer to its first message. */
  private static Optional<Answer> probe(String answer)
      throws IOException, ExecutionException, InterruptedException {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      FutureTask<String> server = new FutureTask<>(() -> serve(listener, answer));
      Thread.ofVirtual().start(server);
      Optional<Answer> seen =
          WITH_LONG_TIMEOUT.probe(new Address("127.0.0.1", listener.getLocalPort()));
      assertThat(server.get()).startsWith("\0\3\0\0user\0").endsWith("\0\0");
      return seen;
    }
  }

  /** Reads one message, which begins with its length, and answers. */
  private static String serve(ServerSocket listener, String answer) throws IOException {
    try (Socket client = listener.accept()) {
      int length = new DataInputStream(client.getInputStream()).readInt();
      byte[] message = client.getInputStream().readNBytes(length - Integer.BYTES);
      client.getOutputStream().write(answer.getBytes(ISO_8859_1));
      return new String(message, ISO_8859_1);
    }
  }
}
