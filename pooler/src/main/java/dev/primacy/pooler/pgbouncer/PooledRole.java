package dev.primacy.pooler.pgbouncer;

import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.os.WallClock;
import dev.primacy.pooler.pgbouncer.ServerLogin.Challenge;
import dev.primacy.pooler.pgbouncer.ServerLogin.Md5;
import dev.primacy.pooler.pgbouncer.ServerLogin.Other;
import dev.primacy.pooler.pgbouncer.ServerLogin.Refusal;
import dev.primacy.pooler.pgbouncer.ServerLogin.Scram;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Knows whether the secret that PgBouncer has for one role fits the server.
 *
 * <p>A SCRAM secret is not enough to log in. PgBouncer also needs a key, which it takes from the
 * role's last client login. After a new password, it keeps the old key until the next such login.
 */
final class PooledRole {

  private static final String SCRAM = "SCRAM-SHA-256$";
  private static final Duration INTERVAL = Duration.ofSeconds(4);
  // For a server that asks for no password, each question is a whole session.
  private static final Duration NO_SALT_INTERVAL = Duration.ofMinutes(1);

  // Empty if the adapter cannot see it, as with auth_query.
  private Optional<String> secret = Optional.empty();
  private Challenge challenge = new Other();
  private boolean isStale;
  private boolean isAnswered;
  private Deadline due = Deadline.after(Duration.ZERO);
  // The server's salt when PgBouncer's key last fitted; empty if it has not since the first answer.
  private Optional<Challenge> keyFor = Optional.empty();
  private boolean hasSeenSalt;
  private Instant lastSeenWithOldKey = Instant.EPOCH;

  void setSecret(Optional<String> current) {
    if (!current.equals(secret)) {
      secret = current;
      isAnswered = false;
      due = Deadline.after(Duration.ZERO);
    }
  }

  boolean isDue() {
    return due.hasPassed();
  }

  long dueAtNanos() {
    return due.atNanos();
  }

  /** Whether somebody probably waits for the next answer. */
  boolean isUrgent() {
    return !isAnswered && hasSeenSalt;
  }

  /** Asks the server. If that fails, the last answer stays. */
  void ask(Address server, Map<String, String> settings, String role, String database)
      throws IOException {
    due = Deadline.after(INTERVAL);
    Instant asked = WallClock.now();
    try (ServerLogin login = ServerLogin.open(server, settings)) {
      Challenge answer = login.begin(role, database);
      // So a plain password is tried once for each salt, and a wrong one does not fill the log.
      if (!isAnswered || !answer.equals(challenge)) {
        isStale = secret.isPresent() && isStale(secret.get(), answer, login);
      }
      challenge = answer;
      isAnswered = true;
    }
    if (challenge instanceof Scram) {
      if (!hasSeenSalt && !isStale) {
        confirmKey();
      }
      hasSeenSalt = true;
      if (isStale || keyFor.equals(Optional.of(challenge))) {
        lastSeenWithOldKey = asked;
      }
    } else if (!(challenge instanceof Refusal) && !isStale) {
      due = Deadline.after(NO_SALT_INTERVAL);
    }
  }

  private static boolean isStale(String secret, Challenge answer, ServerLogin login)
      throws IOException {
    return switch (answer) {
      case Scram scram when secret.startsWith(SCRAM) -> !scram.isOf(secret);
      case Scram scram ->
          secret.matches("md5[0-9a-f]{32}")
              || (secret.matches("\\p{ASCII}+") && login.isRejected(scram, secret));
      case Md5 _ -> secret.startsWith(SCRAM);
      case Refusal _, Other _ -> false;
    };
  }

  boolean hasStaleSecret() {
    return isStale;
  }

  Optional<String> findRefusal() {
    return challenge instanceof Refusal(String message) ? Optional.of(message) : Optional.empty();
  }

  /** If the key may be that of a former password, returns from when on a login would renew it. */
  Optional<Instant> findKeyChange() {
    boolean needsKey = secret.map(text -> text.startsWith(SCRAM)).orElse(true);
    return needsKey
            && isAnswered
            && !isStale
            && challenge instanceof Scram
            && !keyFor.equals(Optional.of(challenge))
        ? Optional.of(lastSeenWithOldKey)
        : Optional.empty();
  }

  void confirmKey() {
    keyFor = Optional.of(challenge);
  }
}
