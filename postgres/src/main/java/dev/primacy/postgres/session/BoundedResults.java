package dev.primacy.postgres.session;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;

/**
 * Limits what the driver receives from PostgreSQL. The driver keeps all rows, notices and errors of
 * a statement in the heap, and any user can make them larger than the agent's.
 *
 * <p>Notices and errors are truncated, so that they fail no login and no statement. Rows are never
 * left out, because the caller could not tell: too many of them end the session.
 */
final class BoundedResults extends InputStream {

  private static final int MAX_ANSWER_BYTES = 4 << 20;
  private static final int MESSAGE_OVERHEAD_BYTES = 100; // the driver's objects for one row
  private static final int MAX_TEXT_BYTES = 4000;
  // At least one notice must pass: a warning is the only sign that a commit has not waited for
  // standbys.
  private static final int MAX_NOTICES = 10;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final byte[] TEXT_END = {'.', '.', '.', 0, 0};

  private final InputStream server;
  private final Closeable socket;
  private boolean isFirst = true;
  // Since the server was last ready for a statement.
  private long answerBytes;
  private int notices;

  // What is left of the current message, in this order. A read can go on after a timeout.
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).limit(0);
  private long toPass;
  private long toSkip;
  private final ByteBuffer ending = ByteBuffer.wrap(TEXT_END).limit(0);
  private int nextHeaderBytes;

  BoundedResults(InputStream server, Closeable socket) {
    this.server = new BufferedInputStream(server);
    this.socket = socket;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    while (true) {
      if (header.hasRemaining()) {
        return copy(header, bytes, offset, length);
      } else if (toPass > 0) {
        int count = server.read(bytes, offset, (int) Math.min(length, toPass));
        toPass -= Math.max(0, count);
        return count;
      } else if (toSkip > 0) {
        int count = server.read(new byte[(int) Math.min(MAX_TEXT_BYTES, toSkip)]);
        if (count < 0) {
          return -1;
        }
        toSkip -= count;
      } else if (ending.hasRemaining()) {
        return copy(ending, bytes, offset, length);
      } else if (!readHeader()) {
        return -1;
      }
    }
  }

  private static int copy(ByteBuffer from, byte[] bytes, int offset, int length) {
    int count = Math.min(length, from.remaining());
    from.get(bytes, offset, count);
    return count;
  }

  private boolean readHeader() throws IOException {
    while (nextHeaderBytes < HEADER_BYTES) {
      int count = server.read(header.array(), nextHeaderBytes, HEADER_BYTES - nextHeaderBytes);
      if (count < 0) {
        return false;
      }
      nextHeaderBytes += count;
    }
    nextHeaderBytes = 0;
    toPass = Integer.toUnsignedLong(header.clear().getInt(1)) - Integer.BYTES;
    // A postmaster that cannot fork answers with a plain text, which has no length.
    if (!isFirst) {
      limitMessage((char) header.get(0));
    }
    isFirst = false;
    return true;
  }

  private void limitMessage(char type) throws IOException {
    if (type == 'Z' || type == 'd') { // ReadyForQuery, or a piece of a replication stream
      answerBytes = 0;
      notices = 0;
    } else if (type == 'N' && notices == MAX_NOTICES) {
      header.limit(0);
      toSkip = toPass;
      toPass = 0;
      return;
    } else if ((type == 'N' || type == 'E') && toPass > MAX_TEXT_BYTES) {
      // The severity and the SQLSTATE come before the message.
      toSkip = toPass - MAX_TEXT_BYTES;
      toPass = MAX_TEXT_BYTES;
      ending.clear();
      header.putInt(1, Integer.BYTES + MAX_TEXT_BYTES + TEXT_END.length);
    }
    notices += type == 'N' ? 1 : 0;
    answerBytes += toPass + MESSAGE_OVERHEAD_BYTES;
    if (answerBytes > MAX_ANSWER_BYTES) {
      socket.close();
      throw new ProtocolException("PostgreSQL has sent an answer of more than 4 MB");
    }
  }
}
