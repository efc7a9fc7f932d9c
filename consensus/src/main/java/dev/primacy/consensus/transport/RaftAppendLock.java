package dev.primacy.consensus.transport;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Passes one Raft message to Ratis at a time, and a repeated append only when the first is on disk.
 *
 * <p>Ratis checks an append under its own lock, but changes the log after it has released that
 * lock. A vote, a heartbeat or another append in between would see the wrong log. The sequences are
 * in {@code docs/design/ratis.md}.
 */
public final class RaftAppendLock implements ServerInterceptor {

  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(1);

  private final Predicate<TermIndex> isBeingWritten;
  private final Duration writeTimeout;
  private volatile long termOfLastAppend = -1;

  /**
   * @param isBeingWritten whether an entry is in this member's log, but not yet on its disk
   */
  public RaftAppendLock(Predicate<TermIndex> isBeingWritten) {
    this(isBeingWritten, WRITE_TIMEOUT);
  }

  RaftAppendLock(Predicate<TermIndex> isBeingWritten, Duration writeTimeout) {
    this.isBeingWritten = isBeingWritten;
    this.writeTimeout = writeTimeout;
  }

  /** Makes a call to Ratis from within this process, under the same lock. */
  public synchronized <T> T call(CheckedSupplier<T, IOException> call) throws IOException {
    return call.get();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
        call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q received) {
        Q message = limitCommitIndex(received);
        if (isHeartbeatOfSameLeader(message)) {
          super.onMessage(message);
          return;
        }
        // A message that waits too long is dropped. That is safe, because the network may lose
        // messages too.
        Deadline deadline = Deadline.after(writeTimeout);
        while (!deadline.hasPassed()) {
          synchronized (RaftAppendLock.this) {
            if (!repeatsUnwrittenEntries(message)) {
              if (message instanceof AppendEntriesRequestProto append) {
                termOfLastAppend = append.getLeaderTerm();
              }
              super.onMessage(message);
              return;
            }
          }
          LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
        }
        call.request(1); // the skipped listener would have asked gRPC for the next message
      }

      // Here gRPC runs a call that has only one message, such as a vote.
      @Override
      public void onHalfClose() {
        synchronized (RaftAppendLock.this) {
          super.onHalfClose();
        }
      }
    };
  }

  /**
   * Limits the commit index of an append without a previous entry to the entries that it carries.
   * Ratis would otherwise commit one entry more than the message has matched.
   */
  @SuppressWarnings("unchecked") // the copy has the class of the message
  private static <Q> Q limitCommitIndex(Q message) {
    if (!(message instanceof AppendEntriesRequestProto append) || append.hasPreviousLog()) {
      return message;
    }
    long matched = append.getEntriesCount() - 1L;
    return (Q)
        append.toBuilder().setLeaderCommit(Math.min(append.getLeaderCommit(), matched)).build();
  }

  /**
   * Whether the message is a heartbeat from the leader that sent the last append. Such a heartbeat
   * need not wait for the lock, because a leader never replaces an entry that its own heartbeat has
   * matched.
   */
  private boolean isHeartbeatOfSameLeader(Object message) {
    return message instanceof AppendEntriesRequestProto append
        && append.getEntriesCount() == 0
        && append.getLeaderTerm() == termOfLastAppend;
  }

  /**
   * Whether the message repeats entries that are in the log, but not yet on disk. Ratis would find
   * nothing to write, and would acknowledge these entries at once.
   */
  private boolean repeatsUnwrittenEntries(Object message) {
    return message instanceof AppendEntriesRequestProto append
        && append.getEntriesCount() > 0
        && isBeingWritten.test(TermIndex.valueOf(append.getEntriesList().getLast()));
  }
}
