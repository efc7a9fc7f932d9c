package dev.primacy.consensus.ratis;

import dev.primacy.consensus.AppliedState;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ReplicatedLog.Published;
import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.StateMachineCodec.Step;
import dev.primacy.consensus.SubmissionResult.Proof;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.consensus.leadership.StateComparison;
import dev.primacy.consensus.ratis.EntryResult.Result;
import dev.primacy.consensus.ratis.EntryResult.Result.Done;
import dev.primacy.consensus.ratis.EntryResult.Result.Failed;
import dev.primacy.consensus.ratis.EntryResult.Result.Outdated;
import dev.primacy.consensus.storage.RatisFileSync;
import dev.primacy.consensus.storage.SnapshotFiles;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects Ratis to Primacy's {@link ReplicatedStateMachine}. Ratis calls this class to apply
 * committed entries, to write and load snapshots, and to report events.
 *
 * <p>A single Ratis thread applies entries and handles snapshots, strictly in log order.
 */
final class RatisStateMachine<E, S, R> extends BaseStateMachine {

  private static final Logger LOGGER = LoggerFactory.getLogger(RatisStateMachine.class);

  private final SnapshotFiles snapshots = new SnapshotFiles();
  private final StateMachineCodec<E, S, R> entries;
  private final RatisFileSync files;
  private final RaftEvents<S> events;
  private final StateComparison<S> comparison;
  private final Runnable compareStates;

  private AppliedState<S> progress;
  private volatile Published<S> published;
  private long termOfConfiguration;

  /**
   * @param compareStates asks the other members at once, for a leader that waits for their answer
   */
  RatisStateMachine(
      ReplicatedStateMachine<E, S, R> machine,
      RatisFileSync files,
      RaftEvents<S> events,
      StateComparison<S> comparison,
      Runnable compareStates) {
    this.entries = new StateMachineCodec<>(machine);
    this.files = files;
    this.events = events;
    this.comparison = comparison;
    this.compareStates = compareStates;
    this.progress = AppliedState.initial(machine);
    this.published = new Published<>(progress.state(), TermIndex.INITIAL_VALUE.getIndex(), 0);
    events.postApplied(published);
  }

  Published<S> published() {
    return published;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    getLifeCycle()
        .startAndTransition(
            () -> {
              snapshots.init(raftStorage);
              load(snapshots.latest());
            },
            IOException.class);
  }

  /**
   * Ratis calls this when it has received a leader's whole snapshot, and is about to install it.
   */
  @Override
  public void pause() {
    files.syncReceivedSnapshot();
    // Without these transitions, Ratis closes the division silently.
    if (getLifeCycleState() == LifeCycle.State.RUNNING) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    load(snapshots.reloadLatest());
    if (getLifeCycleState() == LifeCycle.State.PAUSED) {
      getLifeCycle().transition(LifeCycle.State.STARTING);
      getLifeCycle().transition(LifeCycle.State.RUNNING);
    }
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    TransactionContext transaction = super.startTransaction(request);
    if (request.getMessage() instanceof Submission submission) {
      submission.markAppended();
    } else {
      transaction.setException(new IOException("only this process may submit entries"));
    }
    return transaction;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
    return switch (entries.applyEntry(progress, bytes, entry.getTerm(), entry.getIndex())) {
      case Step.Moved<S>(var after, var result) -> {
        moveTo(after, entry.getTerm(), entry.getIndex(), !(result instanceof Proof));
        yield buildReply(entry, new Done(result));
      }
      case Step.Failed<S>(var after, var bug) -> {
        LOGGER.error(
            "the log entry {} has no effect, because applying it failed", entry.getIndex(), bug);
        moveTo(after, entry.getTerm(), entry.getIndex(), true);
        yield buildReply(entry, new Failed());
      }
      case Step.Outdated<S>(var after) -> {
        moveTo(after, entry.getTerm(), entry.getIndex(), true);
        yield buildReply(entry, new Outdated());
      }
      case Step.Stopped<S>(var reason) -> {
        events.reportFailure(reason);
        // Only an exception stops Ratis at this entry: it closes the division and applies nothing
        // more.
        throw new IllegalStateException(reason);
      }
    };
  }

  private void moveTo(AppliedState<S> after, long term, long index, boolean isCommand) {
    progress = after;
    comparison.onApplied(after.state(), index, isCommand);
    published = new Published<>(after.state(), index, term);
    updateLastAppliedTermIndex(term, index);
    events.postApplied(published);
  }

  private static CompletableFuture<Message> buildReply(LogEntryProto entry, Result result) {
    return CompletableFuture.completedFuture(new EntryResult(entry.getTerm(), result));
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    moveTo(progress, term, index, false);
  }

  @Override
  public long takeSnapshot() throws IOException {
    TermIndex last = getLastAppliedTermIndex();
    snapshots.write(last, entries.encodeSnapshot(progress));
    return last.getIndex();
  }

  private void load(@Nullable SingleFileSnapshotInfo snapshot) throws IOException {
    if (snapshot == null) {
      return;
    }
    try {
      progress = entries.readSnapshot(snapshots.read(snapshot));
    } catch (UnreadableException e) {
      events.reportFailure("cannot use a snapshot: " + e.getMessage());
      throw e;
    }
    TermIndex last = snapshot.getTermIndex();
    setLastAppliedTermIndex(last);
    comparison.onApplied(progress.state(), last.getIndex(), true);
    published = new Published<>(progress.state(), last.getIndex(), last.getTerm());
    events.postApplied(published);
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return snapshots.storage();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return snapshots.latest();
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, @Nullable RaftPeerId leader) {
    // Ratis calls this before a new leader sends anything, and before a follower answers it.
    files.syncTermAndVote();
    events.postLeaderChanged(Optional.ofNullable(leader).map(Member::parseManagerId));
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    if (term != termOfConfiguration) {
      comparison.onNewTerm();
    }
    termOfConfiguration = term;
  }

  /**
   * Only this call means that everything from before the term is applied; an election alone does
   * not.
   */
  @Override
  public void notifyLeaderReady() {
    // Ratis reports the configuration entry that begins the leader's term directly before this
    // call.
    if (comparison.mayLead()) {
      events.postLeadershipGained(termOfConfiguration);
    } else {
      compareStates.run();
    }
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    events.postLeadershipLost();
  }

  @Override
  public void notifyExtendedNoLeader(RoleInfoProto role) {
    events.postLeaderChanged(Optional.empty());
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    // Otherwise Ratis would remain a follower that takes no entries, even when the disk has room
    // again.
    events.reportFailure("cannot write the Raft log: " + cause.getMessage());
  }

  @Override
  public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
    events.reportFailure(
        allServer
            ? "its Raft server has shut down, as it does after a stall of a minute"
            : "this manager was removed from the group");
  }
}
