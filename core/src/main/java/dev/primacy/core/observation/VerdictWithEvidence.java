package dev.primacy.core.observation;

import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Observation.Seen;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.time.MonoTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A verdict on a node, with the observations on which it rests.
 *
 * @param reachedByOthers whether a manager or a standby has reached its server just now, whatever
 *     the verdict
 */
public record VerdictWithEvidence(
    Verdict verdict, List<Observation> evidence, boolean reachedByOthers) {

  public static final VerdictWithEvidence UNKNOWN =
      new VerdictWithEvidence(Verdict.UNKNOWN, List.of());
  public static final VerdictWithEvidence REPLACED_ON_REQUEST =
      new VerdictWithEvidence(Verdict.REPLACED_ON_REQUEST, List.of());

  public VerdictWithEvidence {
    evidence = List.copyOf(evidence);
  }

  public VerdictWithEvidence(Verdict verdict, List<Observation> evidence) {
    this(verdict, evidence, false);
  }

  /** Whether there is no reason for a closer look. */
  public boolean isUnsuspicious() {
    return verdict == Verdict.HEALTHY || verdict == Verdict.BECOMING_PRIMARY;
  }

  /** Whether its own agent reports that the server no longer runs as primary. */
  public boolean isExitReported() {
    return evidence.stream()
        .anyMatch(s -> s.seen() == Seen.EXIT_REPORTED || s.seen() == Seen.LEASE_STOP_REPORTED);
  }

  /** Returns the verdict for operators, to whom a clean stop is no crash. */
  public Verdict toDisplayedVerdict() {
    return verdict == Verdict.CRASHED
            && evidence.stream().anyMatch(one -> one.seen() == Seen.CLEAN_STOP_REPORTED)
        ? Verdict.SHUT_DOWN
        : verdict;
  }

  /** Returns when any observer last heard from the server. */
  public Optional<MonoTime> findLastSignOfLife(MonoTime now) {
    return evidence.stream()
        .filter(one ->
            one.seen() == Seen.RUNNING_REPORTED
                || one.seen() == Seen.ANSWERED
                || one.seen() == Seen.HEARD_BY_STANDBY)
        .map(Observation::millisAgo)
        .min(Long::compare)
        .map(now::minusMillis);
  }

  static VerdictWithEvidence of(Verdict verdict, Observation... evidence) {
    return new VerdictWithEvidence(verdict, List.of(evidence));
  }

  static VerdictWithEvidence of(Verdict verdict, List<Observation> own, PeerObservations others) {
    List<Observation> all = new ArrayList<>(own);
    all.addAll(others.collectEvidence());
    return new VerdictWithEvidence(verdict, all, others.wasReachedByAnyone());
  }
}
