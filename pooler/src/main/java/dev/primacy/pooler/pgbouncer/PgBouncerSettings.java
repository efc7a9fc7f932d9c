package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.TcpLimits;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings that the adapter needs from PgBouncer. Each reload undoes them. */
final class PgBouncerSettings {

  static final String LOGIN_RETRY = "server_login_retry";

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerSettings.class);
  private static final int MAX_LOGIN_RETRY_SECONDS = 1;

  private PgBouncerSettings() {}

  /** Sets what PgBouncer's file lacks. */
  static void ensure(PgBouncerAdmin admin) throws IOException {
    Map<String, String> settings = admin.readSettings();
    Map<String, Integer> changes = new TreeMap<>();
    // After one failed login, a pool would wait for 15 s by default, even for a new host.
    if (readNumber(settings, LOGIN_RETRY) > MAX_LOGIN_RETRY_SECONDS) {
      changes.put(LOGIN_RETRY, MAX_LOGIN_RETRY_SECONDS);
    }
    // Only keepalives show that a connection is dead while it awaits an answer.
    TcpLimits limits = TcpLimits.WATCHED;
    if (!isWithin(settings, "tcp_keepalive", Integer.MAX_VALUE)
        || !isWithin(settings, "tcp_keepidle", limits.idleSeconds())
        || !isWithin(settings, "tcp_keepintvl", limits.intervalSeconds())) {
      changes.put("tcp_keepalive", 1);
      changes.put("tcp_keepidle", limits.idleSeconds());
      changes.put("tcp_keepintvl", limits.intervalSeconds());
      changes.put("tcp_keepcnt", limits.count());
    }
    for (Map.Entry<String, Integer> change : changes.entrySet()) {
      admin.set(change.getKey(), change.getValue());
    }
    if (!changes.isEmpty()) {
      LOGGER.info(
          "PgBouncer has these settings until its next reload, because its clients could otherwise hang: {}",
          changes);
    }
  }

  // For PgBouncer, 0 means "off" or "the kernel's default".
  private static boolean isWithin(Map<String, String> settings, String key, int limit) {
    double value = readNumber(settings, key);
    return value > 0 && value <= limit;
  }

  private static double readNumber(Map<String, String> settings, String key) {
    return Double.parseDouble(settings.getOrDefault(key, "0"));
  }
}
