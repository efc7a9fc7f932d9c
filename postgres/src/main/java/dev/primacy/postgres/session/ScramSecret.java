package dev.primacy.postgres.session;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.text.Normalizer;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Checks a password against the SCRAM secret that PostgreSQL stores for a role: a salted hash, as
 * in RFC 5802. So no login is needed, which {@code pg_hba.conf} might refuse for other reasons.
 */
public final class ScramSecret {

  private static final Pattern STORED =
      Pattern.compile("SCRAM-SHA-256\\$(\\d+):([^$]+)\\$([^:]+):.+");
  private static final int KEY_BITS = 256;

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
    Base64.Decoder base64 = Base64.getDecoder();
    try {
      PBEKeySpec salted =
          new PBEKeySpec(
              Normalizer.normalize(password, Normalizer.Form.NFKC).toCharArray(),
              base64.decode(parts.group(2)),
              Integer.parseInt(parts.group(1)),
              KEY_BITS);
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(
          new SecretKeySpec(
              SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                  .generateSecret(salted)
                  .getEncoded(),
              "HmacSHA256"));
      byte[] clientKey = mac.doFinal("Client Key".getBytes(US_ASCII));
      return MessageDigest.isEqual(
          MessageDigest.getInstance("SHA-256").digest(clientKey), base64.decode(parts.group(3)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has these algorithms", e);
    }
  }
}
