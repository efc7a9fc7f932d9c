package dev.primacy.consensus.transport;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Keeps a late or repeated message from undoing a change of the group's members. Ratis would forget
 * the change although its entry stays in the log, and count majorities among the old members. The
 * sequences are in {@code docs/design/ratis.md}.
 *
 * <p>It must run under the {@link RaftAppendLock}, so that no other message changes the log between
 * its check and Ratis' work.
 */
public record RaftMembershipGuard(CheckedSupplier<RaftServer.Division, IOException> member)
    implements ServerInterceptor {

  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(10);

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // the copy has the class of the message
      public void onMessage(Q message) {
        super.onMessage((Q) removeOutdatedPart(message));
      }
    };
  }

  private Object removeOutdatedPart(Object message) {
    try {
      if (message instanceof AppendEntriesRequestProto append
          && repeatsEntriesBeforeChange(append)) {
        // The answer to a later append acknowledges these entries too.
        return append.toBuilder().clearEntries().build();
      }
      if (message instanceof InstallSnapshotRequestProto snapshot) {
        if (hasOutdatedMembers(snapshot)) {
          return snapshot.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
        }
        if (snapshot.hasLastRaftConfigurationLogEntryProto()) {
          awaitCommittedEntries();
        }
      }
      return message;
    } catch (IOException | IllegalStateException | IllegalArgumentException e) {
      return message; // the log is not open, so Ratis refuses the message
    }
  }

  /** Ratis stores the members of an applied entry and those of a snapshot without a lock. */
  private void awaitCommittedEntries() throws IOException {
    RaftServer.Division own = member.get();
    var _ =
        Deadline.after(APPLY_TIMEOUT)
            .await(
                Duration.ofMillis(1),
                () ->
                    own.getInfo().getLastAppliedIndex()
                        >= own.getRaftLog().getLastCommittedIndex());
  }

  private boolean repeatsEntriesBeforeChange(AppendEntriesRequestProto append) throws IOException {
    if (append.getEntriesCount() == 0) {
      return false;
    }
    TermIndex last = TermIndex.valueOf(append.getEntriesList().getLast());
    return hasChangeAfter(last.getIndex()) && member.get().getRaftLog().contains(last);
  }

  private boolean hasOutdatedMembers(InstallSnapshotRequestProto snapshot) throws IOException {
    if (snapshot.getLeaderTerm() < member.get().getInfo().getCurrentTerm()) {
      return true;
    }
    RaftLog log = member.get().getRaftLog();
    TermIndex last = TermIndex.valueOf(snapshot.getSnapshotChunk().getTermIndex());
    return hasChangeAfter(snapshot.getLastRaftConfigurationLogEntryProto().getIndex())
        && (log.getLastCommittedIndex() >= last.getIndex() || log.contains(last));
  }

  /** A snapshot can bring a change from beyond the log's end, which the next leader may lack. */
  private boolean hasChangeAfter(long index) throws IOException {
    long change = member.get().getRaftConf().getLogEntryIndex();
    return index < change && change < member.get().getRaftLog().getNextIndex();
  }
}
