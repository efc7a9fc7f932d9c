package dev.primacy.monitor;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_FAILED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;

import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.Verifications;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Picks the results of backup verifications that agents and managers pass on to each other. */
public final class NewestVerifications {

  private NewestVerifications() {}

  /** Returns the newest success and the newest failure among those that count. */
  public static Verifications find(List<Verifications> all, Predicate<Verification> counts) {
    Verifications.Builder newest = Verifications.newBuilder();
    all.stream()
        .flatMap(each -> Stream.of(each.getLastSuccess(), each.getLastFailure(), each.getOwn()))
        .filter(counts)
        .sorted(Comparator.comparingLong(Verification::getId))
        .forEach(run -> {
          if (run.getPhase() == VERIFICATION_PHASE_SUCCEEDED) {
            newest.setLastSuccess(run);
          } else if (run.getPhase() == VERIFICATION_PHASE_FAILED) {
            newest.setLastFailure(run.toBuilder().clearOutput());
          }
        });
    return newest.build();
  }
}
