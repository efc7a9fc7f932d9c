package dev.primacy.chaos.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Sessions that are idle after a query of 1 kB. Thousands would open slowly through the driver. */
final class IdleSessions implements AutoCloseable {

  private static final byte[] QUERY = ("select -- " + "x".repeat(1000) + "\0").getBytes(UTF_8);

  private final List<SocketChannel> sockets = new ArrayList<>();

  /** The role must need no password for the database {@code postgres}. */
  void open(Path socketFile, String role, int count) throws IOException {
    byte[] login = ("\0\3\0\0user\0" + role + "\0database\0postgres\0\0").getBytes(UTF_8);
    ByteBuffer request = ByteBuffer.allocate(login.length + QUERY.length + 9);
    request.putInt(login.length + 4).put(login).put((byte) 'Q').putInt(QUERY.length + 4).put(QUERY);
    for (int i = 0; i < count; i++) {
      SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(socketFile));
      sockets.add(socket);
      socket.write(request.rewind());
      DataInputStream answer =
          new DataInputStream(new BufferedInputStream(Channels.newInputStream(socket)));
      for (byte type = 0; type != 'C'; ) { // CommandComplete
        type = answer.readByte();
        byte[] body = answer.readNBytes(answer.readInt() - 4);
        if (type == 'E') {
          throw new IOException(new String(body, UTF_8).replace('\0', ' '));
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (SocketChannel socket : sockets) {
      socket.close();
    }
  }
}
