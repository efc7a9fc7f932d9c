package dev.primacy.consensus.ratis;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.consensus.SubmissionResult.NotLeading;
import dev.primacy.consensus.SubmissionResult.Refused;
import dev.primacy.consensus.SubmissionResult.Unknown;
import dev.primacy.consensus.ratis.EntryResult.Result.Done;
import dev.primacy.consensus.ratis.EntryResult.Result.Failed;
import dev.primacy.consensus.ratis.EntryResult.Result.Outdated;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.server.RaftServer;

/**
 * Submits entries to the local Ratis server and converts its replies to {@link SubmissionResult}s.
 * It keeps the order of the calls, never blocks the caller, and limits the number of waiting
 * entries.
 */
final class EntrySubmitter implements AutoCloseable {

  /**
   * Far longer than a commit on a slow disk; a leader without a majority steps down within 2.2 s.
   */
  private static final long DEADLINE_MILLIS = 3_000;

  // Lower than Ratis' own limit: an error from that limit does not say whether the entry is in the
  // log.
  private final Semaphore permits = new Semaphore(RaftSettings.PENDING_LIMIT - 8);
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final ExecutorService sender;
  private final RaftServer server;
  private final long deadlineMillis;
  private final RaftGroupId group;
  private final RaftEvents<?> events;

  EntrySubmitter(
      RaftServer server, RaftGroupId group, RaftEvents<?> events, ElectionTimeout timeout) {
    deadlineMillis = timeout.scaleUpOnly(DEADLINE_MILLIS);
    this.server = server;
    this.group = group;
    this.events = events;
    // Ratis appends on the calling thread, while it holds the server's lock.
    sender =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name(server.getId() + "-log-submit").daemon().factory());
  }

  <R> CompletionStage<SubmissionResult<R>> submit(byte[] entry) {
    if (entry.length > RaftSettings.ENTRY_LIMIT) {
      return refuse(
          "the entry has %d bytes, the longest allowed %d"
              .formatted(entry.length, RaftSettings.ENTRY_LIMIT));
    }
    if (!permits.tryAcquire()) {
      return refuse("too many entries wait to be committed");
    }
    CompletableFuture<SubmissionResult<R>> answer = new CompletableFuture<>();
    try {
      sender.execute(() -> send(entry, answer));
    } catch (RejectedExecutionException e) {
      permits.release();
      return refuse("the log is closed");
    }
    return answer
        .copy()
        .completeOnTimeout(
            new Unknown<>("no answer in time"), deadlineMillis, TimeUnit.MILLISECONDS)
        .minimalCompletionStage();
  }

  private static <R> CompletionStage<SubmissionResult<R>> refuse(String reason) {
    return CompletableFuture.completedStage(new Refused<>(reason));
  }

  private <R> void send(byte[] entry, CompletableFuture<SubmissionResult<R>> answer) {
    Submission submission = new Submission(entry);
    CompletionStage<RaftClientReply> reply;
    try {
      reply = server.submitClientRequestAsync(buildRequest(submission));
    } catch (IOException | RuntimeException e) {
      // Ratis also throws while it closes. The submission knows whether it reached the log.
      reply = CompletableFuture.failedFuture(e);
    }
    reply.whenComplete((response, failure) -> {
      permits.release();
      SubmissionResult<R> result =
          failure == null ? readReply(submission, response) : classifyFailure(submission, failure);
      events.run(() -> answer.complete(result));
    });
  }

  private RaftClientRequest buildRequest(Submission submission) {
    return RaftClientRequest.newBuilder()
        .setClientId(client)
        .setServerId(server.getId())
        .setGroupId(group)
        .setCallId(calls.incrementAndGet())
        .setMessage(submission)
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }

  @SuppressWarnings("unchecked") // the caller knows the result type of its entry
  private static <R> SubmissionResult<R> readReply(
      Submission submission, RaftClientReply response) {
    if (!response.isSuccess()) {
      return classifyFailure(submission, response.getException());
    }
    EntryResult receipt = (EntryResult) response.getMessage();
    return switch (receipt.result()) {
      case Done(Object result) -> new Applied<>(response.getLogIndex(), receipt.term(), (R) result);
      case Failed() ->
          new Refused<>(
              "applying the entry failed on every manager, which is a bug; see their logs");
      case Outdated() ->
          new Refused<>("the Raft term changed between the decision and its log entry");
    };
  }

  private static <R> SubmissionResult<R> classifyFailure(Submission submission, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (submission.wasAppended()) {
      return new Unknown<>(FailureText.describe(cause));
    }
    return switch (cause) {
      case NotLeaderException e -> new NotLeading<>(findSuggestedLeader(e));
      case LeaderNotReadyException _, LeaderSteppingDownException _ ->
          new NotLeading<>(Optional.empty());
      default -> new Refused<>(FailureText.describe(cause));
    };
  }

  private static Optional<ManagerId> findSuggestedLeader(NotLeaderException e) {
    return Optional.ofNullable(e.getSuggestedLeader())
        .map(peer -> Member.parseManagerId(peer.getId()));
  }

  @Override
  public void close() {
    sender.shutdownNow();
  }
}
