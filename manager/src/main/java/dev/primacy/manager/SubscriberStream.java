package dev.primacy.manager;

import dev.primacy.api.v1.WatchTopologyResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to one subscriber, in order. If the subscriber keeps up, they go to its connection
 * as one finished frame, which costs far less than gRPC's way (decision 0026). Otherwise gRPC sends
 * them, and it tells when the subscriber reads again.
 */
final class SubscriberStream {

  /** Messages that many subscribers get. They are encoded only once. */
  static final class Messages {
    // A byte that says "not compressed", and the length.
    private static final int GRPC_PREFIX = 5;

    private final List<WatchTopologyResponse> list;
    private final byte[] encoded;

    Messages(List<WatchTopologyResponse> list) {
      this.list = list;
      encoded = new byte[list.stream().mapToInt(m -> GRPC_PREFIX + m.getSerializedSize()).sum()];
      ByteBuffer out = ByteBuffer.wrap(encoded);
      list.forEach(m -> out.put((byte) 0).putInt(m.getSerializedSize()).put(m.toByteArray()));
    }

    Messages followedBy(WatchTopologyResponse last) {
      List<WatchTopologyResponse> all = new ArrayList<>(list);
      all.add(last);
      return new Messages(all);
    }
  }

  // Without frames of its own, a subscriber with more unsent bytes gets nothing new.
  private static final int UNSENT_BYTES = 1024;

  private final ServerCallStreamObserver<WatchTopologyResponse> call;
  private final @Nullable DataFrameWriter frames;
  // If true, no frame may follow until gRPC is ready again.
  private boolean wasLastSentByGrpc;

  /** Create this on the call's thread. Then use it only on the connection's thread. */
  SubscriberStream(
      ServerCallStreamObserver<WatchTopologyResponse> call, Optional<DataFrameWriter> frames) {
    this.call = call;
    this.frames = frames.orElse(null);
    // With 1, "ready" means that gRPC holds no message that a frame could overtake.
    call.setOnReadyThreshold(frames.isPresent() ? 1 : UNSENT_BYTES);
  }

  /** Whether the subscriber may be sent more. If not, the call's onReady handler will run. */
  boolean isReady() {
    return !wasLastSentByGrpc || call.isReady();
  }

  /** Sends to a subscriber that {@link #isReady}. */
  void send(Messages messages) {
    if (messages.list.isEmpty()) {
      return;
    }
    if (frames != null && frames.mayWrite(messages.encoded.length)) {
      wasLastSentByGrpc = false;
      frames.write(messages.encoded);
    } else {
      wasLastSentByGrpc = true;
      messages.list.forEach(call::onNext);
    }
  }

  /** Ends the call with an error, unless it has ended already. */
  void fail(RuntimeException why) {
    try {
      call.onError(why);
    } catch (IllegalStateException _) {
      // gRPC closes a call by itself if a message finds no memory, and has no way to ask for that.
    }
  }
}
