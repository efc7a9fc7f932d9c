package dev.primacy.core.reconciliation;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a standby gets a new IP address or new TLS options in {@code primary_conninfo}. Its
 * facts are empty if the present value should stay.
 */
public record ConninfoPlan() implements Plan<Optional<ConninfoPlan.Facts>, ConninfoPlan.Write> {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * @param wanted the new value
   * @param addsVerification whether only the new value verifies the upstream's certificate
   */
  public record Facts(String wanted, boolean addsVerification, boolean streams) {}

  /** Sets {@code primary_conninfo}, which restarts the WAL receiver. */
  public record Write(String conninfo) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.SETTINGS;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.every(INTERVAL).onlyIf(turn.standby().isPresent());
  }

  /**
   * A change restarts the WAL receiver. So a standby that streams gets the new value only if it
   * adds the verification of the upstream's certificate.
   */
  @Override
  public List<Write> decide(Optional<Facts> facts, Turn turn) {
    return facts.stream()
        .filter(found -> found.addsVerification() || !found.streams())
        .map(found -> new Write(found.wanted()))
        .toList();
  }
}
