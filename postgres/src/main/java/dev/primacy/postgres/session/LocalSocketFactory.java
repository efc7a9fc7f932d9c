package dev.primacy.postgres.session;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import javax.net.SocketFactory;

/**
 * Creates each {@link LocalSocket} for the JDBC driver. The driver creates this factory by its
 * class name.
 */
public final class LocalSocketFactory extends SocketFactory {

  private final int timeoutMillis;
  private final Path path;

  /** Takes an argument of the form {@code MILLISECONDS:PATH}. */
  public LocalSocketFactory(String argument) {
    int colon = argument.indexOf(':');
    this.timeoutMillis = Integer.parseInt(argument.substring(0, colon));
    this.path = Path.of(argument.substring(colon + 1));
  }

  static String formatArgument(Path path, int timeoutMillis) {
    return timeoutMillis + ":" + path;
  }

  @Override
  public Socket createSocket() throws IOException {
    return new LocalSocket(path, timeoutMillis);
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    throw buildNoNetworkFailure();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress from, int fromPort)
      throws IOException {
    throw buildNoNetworkFailure();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    throw buildNoNetworkFailure();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
      throws IOException {
    throw buildNoNetworkFailure();
  }

  private static SocketException buildNoNetworkFailure() {
    return new SocketException("this factory knows one local socket only");
  }
}
