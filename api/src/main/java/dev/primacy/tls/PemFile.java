package dev.primacy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads certificates and private keys from a PEM file. Every problem names the file and the fix.
 */
public record PemFile(Path path, String text) {

  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]+)-----END \\1-----");
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String KEY = "PRIVATE KEY"; // PKCS#8

  public static PemFile read(Path path) throws IOException {
    try {
      return new PemFile(path, Files.readString(path));
    } catch (AccessDeniedException e) {
      throw new IOException(path + " cannot be read by this user; change its owner", e);
    } catch (NoSuchFileException e) {
      throw new IOException(path + " does not exist; to create it: primacy cert issue", e);
    }
  }

  /** Returns the certificates in the order of the file; at least one. */
  public List<X509Certificate> parseCertificates() throws IOException {
    List<X509Certificate> found = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (byte[] block : decodeBlocks(CERTIFICATE)) {
        found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block)));
      }
    } catch (CertificateException e) {
      throw new IOException(path + " contains a damaged certificate; issue it again", e);
    }
    if (found.isEmpty()) {
      throw new IOException(path + " contains no certificate; add it in PEM format");
    }
    return found;
  }

  /**
   * Returns the private key in this file.
   *
   * @param algorithm the algorithm of the matching public key, such as {@code EC}
   */
  public PrivateKey parsePrivateKey(String algorithm) throws IOException {
    if (!algorithm.equals("EC") && !algorithm.equals("RSA")) {
      throw new IOException(path + " has a key of type " + algorithm + "; use EC or RSA");
    }
    List<byte[]> keys = decodeBlocks(KEY);
    if (keys.size() != 1) {
      throw new IOException(
          path
              + " needs one private key in PKCS#8 format, which begins with BEGIN PRIVATE KEY; to"
              + " convert another one: openssl pkcs8 -topk8 -nocrypt -in KEY");
    }
    try {
      return KeyFactory.getInstance(algorithm)
          .generatePrivate(new PKCS8EncodedKeySpec(keys.get(0)));
    } catch (GeneralSecurityException e) {
      throw new IOException(path + ": the private key does not belong to the certificate", e);
    }
  }

  /** Returns the private key of a certificate. Also reads OpenSSL's older formats. */
  public PrivateKey parsePrivateKeyFor(X509Certificate certificate) throws IOException {
    String algorithm = certificate.getPublicKey().getAlgorithm();
    List<byte[]> older = decodeBlocks(algorithm + " " + KEY);
    PemFile file =
        older.isEmpty()
            ? this
            : new PemFile(path, format(KEY, convertToPkcs8(older.get(0), certificate)));
    PrivateKey key = file.parsePrivateKey(algorithm);
    try {
      requirePair(key, certificate);
    } catch (GeneralSecurityException e) {
      throw new IOException(path + ": the private key does not belong to the certificate", e);
    }
    return key;
  }

  /**
   * PKCS#8 is a sequence of a version, the algorithm as in the public key, and the older format.
   */
  private static byte[] convertToPkcs8(byte[] key, X509Certificate certificate) {
    byte[] publicKey = certificate.getPublicKey().getEncoded();
    int start = publicKey[1] < 0 ? 2 + (publicKey[1] & 0x7f) : 2;
    int algorithm = 2 + publicKey[start + 1];
    int length = 3 + algorithm + 4 + key.length;
    return ByteBuffer.allocate(4 + length)
        .putShort((short) 0x3082)
        .putShort((short) length)
        .put(new byte[] {2, 1, 0})
        .put(publicKey, start, algorithm)
        .putShort((short) 0x0482)
        .putShort((short) key.length)
        .put(key)
        .array();
  }

  private static void requirePair(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    String algorithm = key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA";
    byte[] message = certificate.getEncoded();
    Signature signing = Signature.getInstance(algorithm);
    signing.initSign(key);
    signing.update(message);
    Signature checking = Signature.getInstance(algorithm);
    checking.initVerify(certificate.getPublicKey());
    checking.update(message);
    if (!checking.verify(signing.sign())) {
      throw new SignatureException("another key");
    }
  }

  private List<byte[]> decodeBlocks(String kind) throws IOException {
    List<byte[]> blocks = new ArrayList<>();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      if (block.group(1).equals(kind)) {
        try {
          blocks.add(Base64.getMimeDecoder().decode(block.group(2)));
        } catch (IllegalArgumentException e) {
          throw new IOException(path + " is damaged; issue it again", e);
        }
      }
    }
    return blocks;
  }

  private static String format(String kind, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(
            kind, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content), kind);
  }

  public static String format(PrivateKey key) {
    return format(KEY, key.getEncoded());
  }

  public static String format(X509Certificate certificate) throws CertificateException {
    return format(CERTIFICATE, certificate.getEncoded());
  }
}
