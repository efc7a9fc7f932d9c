package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.consensus.SubmissionResult.Proof;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class LeadershipConfirmerTest {

  private final List<CompletableFuture<SubmissionResult<Proof>>> submitted = new ArrayList<>();
  private final LeadershipConfirmer confirmations =
      new LeadershipConfirmer(() -> {
        CompletableFuture<SubmissionResult<Proof>> entry = new CompletableFuture<>();
        submitted.add(entry);
        return entry;
      });

  @Test
  void submitsAnEntryForTheFirstWhoAsks() {
    CompletionStage<SubmissionResult<Proof>> first = ask();

    commit(0);

    assertThat(first).isCompletedWithValue(proof(0));
  }

  @Test
  void aCallAfterTheEntryWasSubmittedGetsALaterOne() {
    ask();
    CompletionStage<SubmissionResult<Proof>> late = ask();

    commit(0);

    assertThat(late).isNotDone();
    commit(1);
    assertThat(late).isCompletedWithValue(proof(1));
  }

  @Test
  void allWhoAskWhileOneIsUnderWayShareTheNext() {
    ask();
    List<CompletionStage<SubmissionResult<Proof>>> waiting = List.of(ask(), ask(), ask());

    commit(0);
    commit(1);

    assertThat(submitted).hasSize(2);
    assertThat(waiting).allSatisfy(answer -> assertThat(answer).isCompletedWithValue(proof(1)));
  }

  @Test
  void submitsNothingForNobody() {
    ask();
    commit(0);

    assertThat(submitted).hasSize(1);
    ask();
    assertThat(submitted).hasSize(2);
  }

  private CompletionStage<SubmissionResult<Proof>> ask() {
    return confirmations.confirm();
  }

  private void commit(int entry) {
    submitted.get(entry).complete(proof(entry));
  }

  private static SubmissionResult<Proof> proof(int entry) {
    return new Applied<>(entry, 1, Proof.OF_LEADERSHIP);
  }
}
