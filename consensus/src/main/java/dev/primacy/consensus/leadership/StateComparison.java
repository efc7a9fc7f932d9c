package dev.primacy.consensus.leadership;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.Member;
import dev.primacy.os.Deadline;
import dev.primacy.raft.v1.StateHashRequest;
import dev.primacy.raft.v1.StateHashResponse;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Compares this member's state with the others', and knows whether it may lead with that state
 * (decision 0056). The hashes travel beside the log, to which only the leader can write.
 */
public final class StateComparison<S> {

  /** Far more changes than a member applies while a question is on its way to it. */
  private static final int KEPT = 128;

  private final Member self;
  private final MemberCheckClient client;
  private final long deadlineMillis;
  private final Function<S, byte[]> encoder;
  private final Consumer<StateVerdict> onChange;

  // The hashes of recent states, keyed by the log index at which each state began. A hash is
  // computed only when it is asked for.
  private final NavigableMap<Long, Supplier<Long>> hashes = new TreeMap<>();
  private volatile long appliedIndex = -1;
  private long changedIndex = -1;
  private long confirmedIndex = -1;
  private long neededIndex = -1;
  private StateVerdict lastVerdict = StateVerdict.UNKNOWN;

  /**
   * @param onChange gets each verdict that is new or changes {@link #mayLead}. It must not block
   */
  public StateComparison(
      Member self,
      MemberCheckClient client,
      ElectionTimeout timeout,
      Function<S, byte[]> encoder,
      Consumer<StateVerdict> onChange) {
    this.self = self;
    this.client = client;
    // A lagging member waits up to half of this deadline before it answers a question. By then, the
    // next question arrives.
    this.deadlineMillis = timeout.scaleUpOnly(2_000);
    this.encoder = encoder;
    this.onChange = onChange;
  }

  /**
   * Records the state after each entry or snapshot.
   *
   * @param changed whether the state may have changed. It is also true after a command without
   *     effect, because that command may have had an effect on another member
   */
  public synchronized void onApplied(S state, long index, boolean changed) {
    if (index != appliedIndex + 1) {
      hashes.clear(); // a snapshot says nothing about the states that it skips
    }
    if (changed || hashes.isEmpty()) {
      hashes.put(index, MemoizedSupplier.valueOf(() -> hash(encoder.apply(state))));
    }
    if (hashes.size() > KEPT) {
      hashes.pollFirstEntry();
    }
    changedIndex = changed ? index : changedIndex;
    appliedIndex = index;
  }

  /**
   * From now on, this member leads only if a majority has confirmed its present or a later state.
   */
  public synchronized void onNewTerm() {
    neededIndex = Math.max(neededIndex, changedIndex);
  }

  /** Whether a majority has confirmed the state with which the term began, and any disputed one. */
  public synchronized boolean mayLead() {
    return confirmedIndex >= neededIndex;
  }

  private synchronized boolean isConfirmed() {
    return mayLead() && confirmedIndex >= changedIndex;
  }

  /** Asks the members, unless they have confirmed the present state. Does not wait for them. */
  public void compareWith(List<Member> members) {
    long index = appliedIndex;
    if (!isConfirmed()) {
      findHash(index).ifPresent(own -> ask(members, index, own.get()));
    }
  }

  private void ask(List<Member> members, long index, long own) {
    var question = StateHashRequest.newBuilder().setAsker(self.peerId()).setIndex(index).build();
    List<StateHashResponse> answers = new ArrayList<>();
    for (Member member : members) {
      CompletableFuture<StateHashResponse> asked =
          member.peerId().equals(self.peerId())
              ? CompletableFuture.completedFuture(answer(question))
              : client.askForHash(member, question, deadlineMillis);
      var _ =
          asked
              .exceptionally(_ -> StateHashResponse.getDefaultInstance())
              .thenAccept(answer -> {
                synchronized (this) {
                  answers.add(answer);
                  judge(index, own, answers, members.size());
                }
              });
    }
  }

  /** A majority decides at once, so that a silent member delays no new leader. */
  private void judge(long index, long own, List<StateHashResponse> answers, int members) {
    List<Long> known =
        answers.stream()
            .filter(StateHashResponse::hasHash)
            .map(StateHashResponse::getHash)
            .toList();
    StateVerdict verdict = StateVerdict.of(own, known, members);
    boolean couldLead = mayLead();
    if (verdict == StateVerdict.CONFIRMED) {
      confirmedIndex = Math.max(confirmedIndex, index);
    } else if (verdict == StateVerdict.DIVERGED) {
      neededIndex = Long.MAX_VALUE;
    } else if (verdict == StateVerdict.DISPUTED
        && answers.size() == members
        && index > confirmedIndex) {
      neededIndex = Math.max(neededIndex, index);
    } else {
      return;
    }
    if (verdict != lastVerdict || couldLead != mayLead()) {
      lastVerdict = verdict;
      onChange.accept(verdict);
    }
  }

  /**
   * Answers another member. Waits a little, because a follower applies an entry after its leader.
   */
  public StateHashResponse answer(StateHashRequest question) {
    Deadline deadline = Deadline.after(Duration.ofMillis(deadlineMillis / 2));
    while (appliedIndex < question.getIndex() && !deadline.hasPassed()) {
      LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
    }
    StateHashResponse.Builder response = StateHashResponse.newBuilder();
    findHash(question.getIndex()).map(Supplier::get).ifPresent(response::setHash);
    return response.build();
  }

  private synchronized Optional<Supplier<Long>> findHash(long index) {
    Long key = hashes.floorKey(index);
    return key != null && index <= appliedIndex
        ? Optional.ofNullable(hashes.get(key))
        : Optional.empty();
  }

  private static long hash(byte[] state) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(state)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
