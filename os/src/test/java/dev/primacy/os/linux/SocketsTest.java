package dev.primacy.os.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

final class SocketsTest {
  @Test
  void findsOnlyTheListenersOfOneProcess() throws IOException {
    int own = (int) ProcessHandle.current().pid();
    int parent = (int) ProcessHandle.current().parent().orElseThrow().pid();
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
      assertThat(Sockets.isListening(own, listener.getLocalPort())).isTrue();
      assertThat(Sockets.isListening(own, client.getLocalPort())).isFalse();
      assertThat(Sockets.isListening(parent, listener.getLocalPort())).isFalse();
    }
  }
}
