package dev.primacy.tls;

import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Locale;

/**
 * Names one certificate. The serial number alone would not, because two CAs may use the same one.
 *
 * @param serial in hexadecimal, as {@code openssl x509 -serial} prints it
 */
public record CertificateId(CertificateHolder holder, String serial) {

  private static final int HEX = 16;

  /** Also takes a serial number with colons, in lower case, or with leading zeros. */
  public CertificateId {
    String digits = serial.replace(":", "");
    if (!digits.matches("-?\\p{XDigit}{1,128}")) {
      throw new IllegalArgumentException(
          "'%s' is not a serial number; write it in hexadecimal, as `primacy cert list` shows it"
              .formatted(serial));
    }
    String plain = new BigInteger(digits, HEX).toString(HEX).toUpperCase(Locale.ROOT);
    serial = plain.length() % 2 == 0 || plain.startsWith("-") ? plain : "0" + plain;
  }

  public static CertificateId of(X509Certificate certificate) throws CertificateException {
    return new CertificateId(
        CertificateHolder.of(certificate), certificate.getSerialNumber().toString(HEX));
  }

  /**
   * Reads what {@link #toString} has written.
   *
   * @throws IllegalArgumentException if the text is something else
   */
  public static CertificateId parse(String text) {
    String[] words = text.split(" ", -1);
    if (words.length != 3 || CertificateRole.of(words[0]).isEmpty()) {
      throw new IllegalArgumentException(
          "'%s' names no certificate; write ROLE NAME SERIAL".formatted(text));
    }
    return new CertificateId(
        new CertificateHolder(CertificateRole.of(words[0]).orElseThrow(), words[1]), words[2]);
  }

  /** Role, name and serial number, as {@code primacy cert revoke} takes them. */
  @Override
  public String toString() {
    return holder + " " + serial;
  }
}
