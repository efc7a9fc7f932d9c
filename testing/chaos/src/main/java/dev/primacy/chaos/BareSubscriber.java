package dev.primacy.chaos;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyResponse;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A subscriber with a connection of its own, which speaks just enough HTTP/2 (RFC 9113) to follow
 * the topology. Thousands of gRPC channels would need more of this machine than the managers do.
 */
final class BareSubscriber {
  private static final int HEADER = 9;
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;
  private static final int ACK = 1;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final short INITIAL_WINDOW_SIZE = 4;
  private static final int WINDOW = 1 << 30;
  private static final int GRPC_PREFIX = 5;
  private static final byte[] NOTHING = {};

  /** The newest epoch, and when it first arrived, in milliseconds since 1970. */
  record Informed(long epoch, long atMillis) {}

  /** How a subscriber treats what it is sent. */
  enum Behaviour {
    READS,
    /** It answers pings, but never takes a message. */
    SLOW,
    /** After the first topology, it no longer reads its socket, like a frozen process. */
    DEAD
  }

  private final ByteChannel socket;
  private final Behaviour behaviour;
  private final long connectedNanos = System.nanoTime();
  private byte[] partOfFrame = NOTHING;
  private volatile Informed informed = new Informed(0, 0);

  /** Subscribes to all clusters. */
  BareSubscriber(ByteChannel socket, Behaviour behaviour) throws IOException {
    this.socket = socket;
    this.behaviour = behaviour;
    int window = behaviour == Behaviour.SLOW ? 0 : WINDOW;
    socket.write(StandardCharsets.US_ASCII.encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    send(
        SETTINGS, 0, 0, ByteBuffer.allocate(6).putShort(INITIAL_WINDOW_SIZE).putInt(window).flip());
    send(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(WINDOW).flip());
    String headers =
        literal(":method", "POST")
            + literal(":scheme", "http")
            + literal(":authority", "manager")
            + literal(":path", "/" + TopologyServiceGrpc.getWatchMethod().getFullMethodName())
            + literal("content-type", "application/grpc")
            + literal("te", "trailers");
    send(HEADERS, END_HEADERS, 1, StandardCharsets.US_ASCII.encode(headers));
    send(DATA, END_STREAM, 1, ByteBuffer.allocate(GRPC_PREFIX));
  }

  private static String literal(String name, String value) {
    return "\0" + (char) name.length() + name + (char) value.length() + value;
  }

  private void send(int type, int flags, int stream, ByteBuffer payload) throws IOException {
    socket.write(
        ByteBuffer.allocate(HEADER + payload.remaining())
            .putInt(payload.remaining() << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .put(payload)
            .flip());
  }

  boolean isOlderThan(Duration age) {
    return System.nanoTime() - connectedNanos > age.toNanos();
  }

  boolean reads() {
    return behaviour == Behaviour.READS;
  }

  Behaviour behaviour() {
    return behaviour;
  }

  boolean hasDied() {
    return behaviour == Behaviour.DEAD && informed.epoch() > 0;
  }

  boolean waitsFor(long epoch) {
    return reads() && informed.epoch() < epoch;
  }

  Informed informed() {
    return informed;
  }

  /**
   * Handles what has arrived.
   *
   * @param received a read buffer that all subscribers of a thread share
   */
  void read(ByteBuffer received) throws IOException {
    if (socket.read(received.clear().put(partOfFrame)) < 0) {
      throw new EOFException("the manager hung up");
    }
    received.flip();
    while (received.remaining() >= HEADER) {
      int at = received.position();
      int length = received.getInt(at) >>> 8;
      if (received.remaining() < HEADER + length) {
        break;
      }
      take(received.get(at + 3), received.get(at + 4), received.slice(at + HEADER, length));
      received.position(at + HEADER + length);
    }
    partOfFrame = received.hasRemaining() ? new byte[received.remaining()] : NOTHING;
    received.get(partOfFrame);
  }

  private void take(int type, int flags, ByteBuffer payload) throws IOException {
    if ((type == SETTINGS || type == PING) && flags != ACK) {
      send(type, ACK, 0, type == PING ? payload : ByteBuffer.allocate(0));
    }
    // With so large a window, no message is split.
    for (int at = 0;
        type == DATA && at < payload.limit();
        at += GRPC_PREFIX + payload.getInt(at + 1)) {
      long epoch =
          epoch(
              CodedInputStream.newInstance(
                  payload.slice(at + GRPC_PREFIX, payload.getInt(at + 1))));
      if (epoch > informed.epoch()) {
        informed = new Informed(epoch, WallClock.millis());
      }
    }
  }

  /** Reads only the epoch of a message; 0 for a heartbeat. */
  private static long epoch(CodedInputStream message) throws IOException {
    if (WireFormat.getTagFieldNumber(message.readTag())
        != WatchTopologyResponse.TOPOLOGY_FIELD_NUMBER) {
      return 0;
    }
    int _ = message.pushLimit(message.readRawVarint32());
    for (int tag = message.readTag(); tag != 0; tag = message.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == Topology.EPOCH_FIELD_NUMBER) {
        return message.readUInt64();
      }
      boolean _ = message.skipField(tag);
    }
    return 0;
  }

  /** Returns the shortest frame that tells a subscriber of this epoch. */
  static ByteBuffer frameOf(long epoch) {
    byte[] message =
        WatchTopologyResponse.newBuilder()
            .setTopology(Topology.newBuilder().setEpoch(epoch))
            .build()
            .toByteArray();
    return ByteBuffer.allocateDirect(HEADER + GRPC_PREFIX + message.length)
        .putInt((GRPC_PREFIX + message.length) << 8 | DATA)
        .put((byte) 0)
        .putInt(1)
        .put((byte) 0)
        .putInt(message.length)
        .put(message)
        .flip();
  }
}
