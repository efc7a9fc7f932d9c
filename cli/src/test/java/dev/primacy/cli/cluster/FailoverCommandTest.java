package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Outcome;
import dev.primacy.cli.command.CommandFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class FailoverCommandTest extends CommandFixture {

  @Test
  void whereNothingIsLostItIsAQuestionOnly() {
    manager.proveAll();
    assertThat(run("failover", "orders", "--to", "n1")).isEqualTo(2);
    assertThat(manager.acceptedRequests()).isZero();
    assertThat(run("failover", "orders", "--to", "n1", "--yes")).isZero();
    assertThat(out()).isEqualTo("n2 -> n1: n1 is primary, epoch 3\n");
    assertThat(err()).contains("operation 40 has started: failover n2 -> n1");
  }

  @Test
  void whereSomethingIsLostYesIsNotEnoughAndTheCommandIsSaid() {
    assertThat(run("failover", "orders", "--to", "n1", "--yes")).isEqualTo(1);
    assertThat(out())
        .isEqualTo(
            """
            orders: make n1 primary instead of n2
              ok  no node holds more
              ??  the managers cannot tell whether n2 is down: make sure that it is
              ??  epoch 1, version 7 of the synchronous standby list, 1 of (n1_5 n3_6): ruling out data loss needs 2 of these standbys, \
            available: n1; so n1 may lack acknowledged commits
              ??  up to 56 bytes of the WAL of n2 would be lost: n2 was at timeline 1, 0/5000060, \
            last heard from 3.2 s ago, n1 is at timeline 1, 0/5000028
                  anything that it wrote later would be lost too, and is not included
                  any logical failover slot would be dropped, so its consumer must copy its data again
            """);
    assertThat(err())
        .endsWith("primacy failover orders --to n1 --accept-data-loss 56 --primary-is-down\n");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void oneStatementDoesNotImplyTheOther() {
    assertThat(run("failover", "--to", "n1", "--yes", "--accept-data-loss", "56")).isEqualTo(1);
    assertThat(run("failover", "--to", "n1", "--yes", "--primary-is-down")).isEqualTo(1);
    assertThat(
            run("failover", "--to", "n1", "--yes", "--primary-is-down", "--accept-data-loss", "55"))
        .isEqualTo(1);
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void withBothItGoesAhead() {
    assertThat(
            run("failover", "--to", "n1", "--yes", "--primary-is-down", "--accept-data-loss", "56"))
        .isZero();
    assertThat(manager.acceptedRequests()).isEqualTo(1);
  }

  @Test
  void anUnknownLossIsSaidAsSuchAndNeedsANumberAllTheSame() {
    manager.seeNothing();
    assertThat(run("failover", "--to", "n1", "--yes", "--primary-is-down")).isEqualTo(1);
    assertThat(out())
        .contains("it is unknown how much would be lost: no manager knows how much n2");
    assertThat(err()).contains("--accept-data-loss BYTES --primary-is-down");
    assertThat(
            run("failover", "--to", "n1", "--yes", "--primary-is-down", "--accept-data-loss", "0"))
        .isZero();
  }

  @Test
  void whatCannotBeIsNotOfferedForAnyPrice() {
    manager.hinder("n3 holds more: 1:0/90, against 1:0/80");
    assertThat(
            run("failover", "--to", "n1", "--yes", "--primary-is-down", "--accept-data-loss", "56"))
        .isEqualTo(1);
    assertThat(out()).contains("NO  n3 holds more");
    assertThat(err()).doesNotContain("--accept-data-loss");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void aDryRunRequestsNothing() {
    manager.proveAll();
    assertThat(run("failover", "--to", "n1", "--dry-run")).isZero();
    assertThat(out()).contains("ok  nothing would be lost");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void waitsWhileACandidateReplays() {
    manager.proveAll();
    manager.endWith(Outcome.OUTCOME_UNDER_WAY);
    manager.replay("n1", 0, Duration.ofSeconds(1));
    assertThat(run("failover", "--to", "n1", "--yes", "--wait", "1")).isEqualTo(4);
    assertThat(manager.hasReplayed("n1")).isTrue();
  }

  @Test
  void goesOnWithoutWhoDoesNotWaitAndSaysItsNumber() {
    manager.proveAll();
    manager.endWith(Outcome.OUTCOME_UNDER_WAY);
    assertThat(run("failover", "--to", "n1", "--yes", "--wait", "0")).isEqualTo(4);
    assertThat(err()).contains("operation 40 is still in progress");
  }
}
