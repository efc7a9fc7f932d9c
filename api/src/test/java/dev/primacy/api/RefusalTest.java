package dev.primacy.api;

import static dev.primacy.api.Refusal.Reason.NOT_LEADER;
import static dev.primacy.api.Refusal.Reason.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RefusalTest {

  @ParameterizedTest
  @EnumSource
  void isReadAsItWasWritten(Refusal.Reason reason) {
    Refusal refusal =
        Refusal.of(reason, "not here").withDetail("leader", "m2").withDetail("term", "7");
    assertThat(Refusal.fromFailure(refusal.toException())).contains(refusal);
  }

  @Test
  void cutsAMessageThatNoClientWouldTake() {
    Refusal sent =
        Refusal.fromFailure(Refusal.of(OTHER, "x".repeat(10_000)).toException()).orElseThrow();
    assertThat(sent.message()).hasSizeLessThan(3100).endsWith("x...");
  }

  @Test
  void keepsTheMessageOfAReasonFromTheFuture() {
    assertThat(Refusal.fromFailure(thrown("primacy.dev", "FROM_THE_FUTURE")))
        .contains(Refusal.of(OTHER, "no"));
  }

  @Test
  void isNotFoundInOthersTrouble() {
    assertThat(Refusal.fromFailure(thrown("example.com", NOT_LEADER.name()))).isEmpty();
    assertThat(Refusal.fromFailure(Status.UNAVAILABLE.asRuntimeException())).isEmpty();
    assertThat(Refusal.fromFailure(new IllegalStateException())).isEmpty();
  }

  private static StatusRuntimeException thrown(String domain, String reason) {
    ErrorInfo info = ErrorInfo.newBuilder().setDomain(domain).setReason(reason).build();
    return StatusProto.toStatusRuntimeException(
        com.google.rpc.Status.newBuilder()
            .setCode(Status.Code.ABORTED.value())
            .setMessage("no")
            .addDetails(Any.pack(info))
            .build());
  }
}
