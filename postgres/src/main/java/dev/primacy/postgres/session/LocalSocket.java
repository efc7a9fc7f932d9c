package dev.primacy.postgres.session;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A {@link Socket} that connects the JDBC driver to PostgreSQL over a Unix-domain socket. The JDK
 * offers such a connection only as a channel. Libraries for it unpack native code into the
 * temporary directory, which hardened database hosts mount {@code noexec}.
 */
final class LocalSocket extends Socket {

  /**
   * The timeout that the driver gets for the login. This class replaces it by its own limit in
   * milliseconds, because the driver knows only whole seconds. Without any timeout the driver would
   * try again after a timeout.
   */
  static final int LOGIN_SECONDS = 1;

  private final SocketChannel channel;
  private final Selector selector;
  private final int loginMillis;
  private final InputStream answers = new BoundedResults(openInput(), this);
  private volatile int timeoutMillis;

  LocalSocket(Path path, int loginMillis) throws IOException {
    this.loginMillis = loginMillis;
    this.timeoutMillis = loginMillis;
    this.channel = SocketChannel.open(UnixDomainSocketAddress.of(path));
    this.channel.configureBlocking(false);
    this.selector = Selector.open();
    this.channel.register(selector, SelectionKey.OP_READ);
  }

  @Override
  public InputStream getInputStream() {
    return answers;
  }

  private InputStream openInput() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        while (true) {
          int count = channel.read(buffer);
          if (count < 0) {
            LocalSocket.this.close(); // otherwise the driver would still try to send its goodbye
          }
          if (count != 0 || length == 0) {
            return count;
          }
          await(SelectionKey.OP_READ);
        }
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        try {
          while (buffer.hasRemaining()) {
            if (channel.write(buffer) == 0) {
              await(SelectionKey.OP_WRITE);
            }
          }
        } catch (IOException e) {
          // The driver does not close a socket on which its goodbye fails, as after each stop of
          // the server.
          LocalSocket.this.close();
          throw e;
        }
      }
    };
  }

  private void await(int operation) throws IOException {
    int ready;
    try {
      channel.register(selector, operation);
      ready = selector.select(timeoutMillis);
      selector.selectedKeys().clear();
    } catch (ClosedSelectorException | CancelledKeyException e) {
      throw new IOException("socket closed", e); // by another thread
    }
    if (!channel.isOpen() || Thread.currentThread().isInterrupted()) {
      throw new IOException("socket closed");
    }
    if (ready == 0) {
      throw new SocketTimeoutException("no answer within " + timeoutMillis + " ms");
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
    selector.close();
  }

  @Override
  public void setSoTimeout(int millis) {
    timeoutMillis = millis == 0 || millis == LOGIN_SECONDS * 1000 ? loginMillis : millis;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMillis;
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public boolean isClosed() {
    return !channel.isOpen();
  }

  // The following methods have a meaning only for TCP.

  @Override
  public void connect(SocketAddress address, int timeout) {}

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public boolean getTcpNoDelay() {
    return true;
  }

  @Override
  public void setKeepAlive(boolean on) {}

  @Override
  public boolean getKeepAlive() {
    return false;
  }

  @Override
  public void setSendBufferSize(int size) {}

  @Override
  public int getSendBufferSize() {
    return 8192;
  }

  @Override
  public void setReceiveBufferSize(int size) {}

  @Override
  public int getReceiveBufferSize() {
    return 8192;
  }
}
