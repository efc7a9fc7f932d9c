package dev.primacy.postgres.session;

import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.util.PasswordUtil;

/**
 * Checks a password against the SCRAM secret that PostgreSQL stores for a role: a salted hash, as
 * in RFC 5802. So no login is needed, which {@code pg_hba.conf} might refuse for other reasons.
 */
public final class ScramSecret {

  private static final Pattern STORED = Pattern.compile("SCRAM-SHA-256\\$(\\d+):([^$]+)\\$.+");

  private ScramSecret() {}

  /**
   * Returns whether the role can log in with {@code password}. False if the password is stored in
   * another way, as an MD5 hash or not at all: those are of no use for {@code scram-sha-256}.
   *
   * @param stored {@code rolpassword} in {@code pg_authid}
   */
  public static boolean matches(String stored, String password) {
    Matcher parts = STORED.matcher(stored);
    if (!parts.matches()) {
      return false;
    }
    try {
      // Like a login, the driver applies SASLprep, which drops some invisible characters.
      return stored.equals(
          PasswordUtil.encodeScramSha256(
              password.toCharArray(),
              Integer.parseInt(parts.group(1)),
              Base64.getDecoder().decode(parts.group(2))));
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return false; // the password is empty, or has only such characters
    }
  }
}
