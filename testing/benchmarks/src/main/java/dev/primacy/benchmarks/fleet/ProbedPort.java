package dev.primacy.benchmarks.fleet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.primacy.core.observation.ProbeResult.Answer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** The real TCP port of a simulated server. It speaks just enough for the managers' probes. */
final class ProbedPort {

  private static final String AUTHENTICATE = "R";
  private static final String CANNOT_CONNECT_NOW = "E\0C57P03\0";

  private final ServerSocket listener;
  private final String address;
  private volatile Answer answer = Answer.REFUSED;

  ProbedPort(InetAddress host) throws IOException {
    listener = new ServerSocket(0, 0, host);
    address = host.getHostAddress() + ":" + listener.getLocalPort();
    Thread.ofVirtual().start(this::accept);
  }

  String address() {
    return address;
  }

  Answer answer() {
    return answer;
  }

  void answer(Answer next) {
    answer = next;
  }

  private void accept() {
    try {
      while (true) {
        Socket caller = listener.accept();
        Thread.ofVirtual().start(() -> serve(caller));
      }
    } catch (IOException e) {
      if (!listener.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void serve(Socket caller) {
    Answer now = answer;
    try (caller) {
      if (now != Answer.MUTE) {
        String words = now == Answer.ANSWERED ? AUTHENTICATE : CANNOT_CONNECT_NOW;
        caller.getOutputStream().write(words.getBytes(US_ASCII));
      }
      caller.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The manager has given its probe up.
    }
  }

  void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
