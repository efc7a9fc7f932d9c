package dev.primacy.pooler.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.pooler.ControlSocket;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A session on PgBouncer's admin console. The JDBC driver cannot log in there before PgBouncer
 * 1.26, so this class speaks PostgreSQL's simple query protocol itself.
 */
final class PgBouncerConsole implements AutoCloseable {

  private static final int PROTOCOL_3 = 3 << 16;
  private static final int MAX_MESSAGE_BYTES = 1 << 20;
  private static final int BYTES_AFTER_COLUMN_NAME = 18;

  /** PgBouncer has answered with an error. */
  static final class CommandRefused extends IOException {
    private static final long serialVersionUID = 1;

    CommandRefused(String error) {
      super("PgBouncer says: " + error);
    }
  }

  private final ControlSocket socket;

  private PgBouncerConsole(ControlSocket socket) {
    this.socket = socket;
  }

  /**
   * Logs in without a password, which PgBouncer allows to its own system user.
   *
   * @param limit for each command
   */
  static PgBouncerConsole open(Path file, Duration limit) throws IOException {
    PgBouncerConsole console = new PgBouncerConsole(ControlSocket.open(file, limit));
    try {
      byte[] login = "user\0pgbouncer\0database\0pgbouncer\0\0".getBytes(UTF_8);
      int length = 2 * Integer.BYTES + login.length;
      console.socket.send(
          ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL_3).put(login).array());
      console.readAnswer();
      return console;
    } catch (ClosedChannelException e) {
      console.close();
      throw new IOException(
          "PgBouncer does not answer within %d s; it hangs, or its host is overloaded"
              .formatted(limit.toSeconds()),
          e);
    } catch (EOFException e) {
      console.close();
      throw new IOException("PgBouncer has closed its console; its own log says why", e);
    } catch (IOException e) {
      console.close();
      throw new IOException(
          "cannot log in to PgBouncer (%s); run the pooler adapter as PgBouncer's own user"
              .formatted(e.getMessage()),
          e);
    }
  }

  /** Runs a command, and returns its rows by column name. NULL is an empty text. */
  List<Map<String, String>> run(String command) throws IOException {
    send(command);
    return readAnswer();
  }

  void send(String command) throws IOException {
    byte[] text = (command + "\0").getBytes(UTF_8);
    int length = Integer.BYTES + text.length;
    socket.send(ByteBuffer.allocate(1 + length).put((byte) 'Q').putInt(length).put(text).array());
  }

  /** Waits until the last command has ended. */
  List<Map<String, String>> readAnswer() throws IOException {
    return readAnswer(_ -> true);
  }

  List<Map<String, String>> readAnswer(Predicate<Map<String, String>> which) throws IOException {
    List<String> columns = List.of();
    List<Map<String, String>> rows = new ArrayList<>();
    for (int kind = socket.in().readByte(); ; kind = socket.in().readByte()) {
      DataInputStream body = readMessageBody();
      switch (kind) {
        case 'T' -> columns = readColumns(body);
        case 'D' -> Optional.of(readRow(columns, body)).filter(which).ifPresent(rows::add);
        case 'E' -> throw new CommandRefused(readError(body));
        case 'R' -> {
          if (body.readInt() != 0) {
            throw new IOException("it asks for a password");
          }
        }
        case 'Z' -> {
          socket.cancelAnswerTimeout();
          return rows;
        }
        default -> {} // notices, parameters and command tags
      }
    }
  }

  private DataInputStream readMessageBody() throws IOException {
    int length = socket.in().readInt() - Integer.BYTES;
    if (length < 0 || length > MAX_MESSAGE_BYTES) {
      throw new IOException("the program on this socket is not PgBouncer");
    }
    return new DataInputStream(new ByteArrayInputStream(socket.in().readNBytes(length)));
  }

  private static List<String> readColumns(DataInputStream body) throws IOException {
    List<String> names = new ArrayList<>();
    for (int left = body.readShort(); left > 0; left--) {
      names.add(readString(body));
      body.skipNBytes(BYTES_AFTER_COLUMN_NAME);
    }
    return names;
  }

  private static Map<String, String> readRow(List<String> columns, DataInputStream body)
      throws IOException {
    Map<String, String> row = new TreeMap<>();
    body.skipNBytes(Short.BYTES);
    for (String column : columns) {
      row.put(column, new String(body.readNBytes(Math.max(0, body.readInt())), UTF_8).intern());
    }
    // Rows are kept compact, because with a wildcard line (*) the clients decide how many rows
    // there are.
    return Map.copyOf(row);
  }

  private static String readError(DataInputStream body) throws IOException {
    String field = readString(body);
    while (!field.startsWith("M")) {
      field = readString(body);
    }
    return field.substring(1);
  }

  private static String readString(DataInputStream body) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (int next = body.readByte(); next != 0; next = body.readByte()) {
      text.write(next);
    }
    return text.toString(UTF_8);
  }

  @Override
  public void close() {
    socket.close();
  }
}
