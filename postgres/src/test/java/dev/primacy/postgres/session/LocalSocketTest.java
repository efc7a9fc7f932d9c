package dev.primacy.postgres.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalSocketTest {
  @Test
  void passesOnThePlainTextOfAPostmasterThatCannotFork() throws IOException {
    byte[] refusal = "Ecould not fork new process for connection\n\0".getBytes(UTF_8);

    assertThat(new BoundedResults(new ByteArrayInputStream(refusal), () -> {}))
        .hasBinaryContent(refusal);
  }

  @Test
  void closesItselfIfTheGoodbyeToAStoppedServerFails(@TempDir Path directory) throws IOException {
    Path path = directory.resolve("s");
    try (ServerSocketChannel server =
            ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(path));
        LocalSocket socket = new LocalSocket(path, 1000)) {
      server.accept().shutdownInput().close();

      assertThatIOException().isThrownBy(() -> socket.getOutputStream().write('X'));

      assertThat(socket.isClosed()).isTrue();
    }
  }
}
