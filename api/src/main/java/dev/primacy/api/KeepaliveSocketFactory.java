package dev.primacy.api;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketOption;
import java.util.Map;
import javax.net.SocketFactory;

/**
 * Gives the JDBC driver sockets with the keepalives of {@link TcpLimits#LONG}. The driver's {@code
 * tcpKeepAlive} only switches keepalives on. Java cannot set {@code TCP_USER_TIMEOUT}.
 */
public final class KeepaliveSocketFactory extends SocketFactory {

  // By name, because an application's runtime may lack these options, or the module jdk.net.
  private static final Map<String, Integer> OPTIONS =
      Map.of(
          "TCP_KEEPIDLE", TcpLimits.LONG.idleSeconds(),
          "TCP_KEEPINTERVAL", TcpLimits.LONG.intervalSeconds(),
          "TCP_KEEPCOUNT", TcpLimits.LONG.count());

  @Override
  public Socket createSocket() throws IOException {
    Socket socket = new Socket();
    for (SocketOption<?> option : socket.supportedOptions()) {
      if (OPTIONS.containsKey(option.name())) {
        setOption(socket, option, OPTIONS.get(option.name()));
      }
    }
    return socket;
  }

  private static <T> void setOption(Socket socket, SocketOption<T> option, Object value)
      throws IOException {
    socket.setOption(option, option.type().cast(value));
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    throw refuseToConnect();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort)
      throws IOException {
    throw refuseToConnect();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    throw refuseToConnect();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
      throws IOException {
    throw refuseToConnect();
  }

  private static SocketException refuseToConnect() {
    return new SocketException("the driver connects its sockets itself, with a timeout");
  }
}
