package dev.primacy.pooler;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A connection to the Unix socket of another program. It closes itself if an answer is late. */
public final class ControlSocket implements AutoCloseable {

  private final SocketChannel channel;
  private final DataInputStream in;

  private final Duration limit;
  private CompletableFuture<Boolean> inTime = new CompletableFuture<>();

  private ControlSocket(SocketChannel channel, Duration limit) {
    this.limit = limit;
    this.channel = channel;
    this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
  }

  public static ControlSocket open(Path file, Duration limit) throws IOException {
    ControlSocket socket =
        new ControlSocket(SocketChannel.open(StandardProtocolFamily.UNIX), limit);
    socket.startAnswerTimeout();
    try {
      socket.channel.connect(UnixDomainSocketAddress.of(file));
      return socket;
    } catch (IOException e) {
      socket.close();
      throw new IOException("cannot connect to %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  public DataInputStream in() {
    return in;
  }

  private void startAnswerTimeout() {
    cancelAnswerTimeout();
    inTime = new CompletableFuture<>();
    var _ =
        inTime
            .completeOnTimeout(false, limit.toMillis(), TimeUnit.MILLISECONDS)
            .thenAccept(came -> {
              if (!came) {
                close();
              }
            });
  }

  /** Ends the time limit of the last request. */
  public void cancelAnswerTimeout() {
    inTime.complete(true);
  }

  public void send(byte[] bytes) throws IOException {
    startAnswerTimeout();
    Channels.newOutputStream(channel).write(bytes);
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
