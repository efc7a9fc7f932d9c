package dev.primacy.certificates;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.WallClock;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.PemFile;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A certificate authority for those who have none. Its private key is the file {@code ca.pem},
 * which belongs on no host of a cluster.
 *
 * <p>Bouncy Castle encodes the certificates; the JDK makes keys and signatures. The launcher puts
 * Bouncy Castle on the class path only for the commands that use this class.
 */
public final class PrivateCa {

  /** The file with the private key and the certificate of the CA. */
  public static final String FILE = "ca.pem";

  /** The file that names every issued certificate, so that a lost one can be revoked. */
  public static final String ISSUED = "issued.txt";

  private static final int CA_DAYS = 3650;
  private static final int LOCAL_CLUSTER_DAYS = 365;
  private static final X500Principal CA_NAME = new X500Principal("CN=Primacy CA");
  private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);
  private static final String DOMAIN = "local";
  private static final int SERIAL_BITS = 128;
  private static final Pattern DNS_NAME =
      Pattern.compile("(?![0-9.]+$)[\\p{Alnum}*][\\w-]*(\\.\\w[\\w-]*)*");

  private final Path directory;

  private PrivateCa(Path directory) {
    this.directory = directory;
  }

  /**
   * Creates the CA. If the directory already trusts other roots, they stay trusted, so that a CA
   * can be replaced while everything runs.
   */
  public static PrivateCa create(Path directory) throws IOException {
    Files.createDirectories(directory);
    if (Files.exists(directory.resolve(FILE))) {
      throw new IOException(
          directory.resolve(FILE) + " exists already; to replace this CA, move the file away");
    }
    try {
      KeyPair keys = generateKeyPair();
      X509v3CertificateBuilder draft =
          buildUnsignedCertificate(
                  CA_NAME, CA_NAME, keys, WallClock.now().minus(MAX_CLOCK_SKEW), CA_DAYS)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
              .addExtension(
                  Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      String certificate = sign(draft, keys.getPrivate());
      DurableFiles.write(directory.resolve(FILE), PemFile.format(keys.getPrivate()) + certificate);
      Files.writeString(
          directory.resolve(TlsFiles.ROOTS),
          certificate,
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
      return new PrivateCa(directory);
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw wrapFailure(e);
    }
  }

  /** Creates a CA, and issues a certificate for each holder, with its names and addresses. */
  public static void createAndIssue(
      Path directory, SequencedMap<CertificateHolder, List<String>> hosts) throws IOException {
    PrivateCa ca = create(directory);
    for (var holder : hosts.entrySet()) {
      ca.issue(holder.getKey(), holder.getValue(), LOCAL_CLUSTER_DAYS);
    }
  }

  /** Opens the CA of a directory. */
  public static PrivateCa open(Path directory) throws IOException {
    if (Files.notExists(directory.resolve(FILE))) {
      throw new IOException(
          directory.resolve(FILE)
              + " does not exist; to create a CA there: primacy cert create-ca");
    }
    return new PrivateCa(directory);
  }

  /**
   * Issues a certificate, and writes it into the directory. A certificate that is there already is
   * replaced.
   *
   * @param hosts the DNS names and IP addresses for which PostgreSQL's standbys and programs such
   *     as {@code curl} accept it
   */
  public Path issue(CertificateHolder holder, List<String> hosts, int days) throws IOException {
    return issue(holder, hosts, WallClock.now().minus(MAX_CLOCK_SKEW), days);
  }

  /** Issues a certificate that begins at another time. */
  public Path issue(CertificateHolder holder, List<String> hosts, Instant from, int days)
      throws IOException {
    return write(holder, CertificateLimits.NONE, hosts, from, days, false);
  }

  /**
   * Issues a certificate with limits.
   *
   * @param isForServer whether a server may present it, whatever the role is. A pooler needs that
   */
  public Path issue(
      CertificateHolder holder,
      CertificateLimits limits,
      List<String> hosts,
      int days,
      boolean isForServer)
      throws IOException {
    return write(holder, limits, hosts, WallClock.now().minus(MAX_CLOCK_SKEW), days, isForServer);
  }

  private Path write(
      CertificateHolder holder,
      CertificateLimits limits,
      List<String> hosts,
      Instant from,
      int days,
      boolean isForServer)
      throws IOException {
    boolean serves =
        isForServer
            || holder.role() == CertificateRole.MANAGER
            || holder.role() == CertificateRole.AGENT;
    PemFile ca = PemFile.read(directory.resolve(FILE));
    X509Certificate issuer = ca.parseCertificates().getFirst();
    X500Principal subject = new X500Principal("CN=" + holder.fileName().replace(".pem", ""));
    try {
      KeyPair keys = generateKeyPair();
      X509v3CertificateBuilder draft =
          buildUnsignedCertificate(issuer.getSubjectX500Principal(), subject, keys, from, days)
              .addExtension(
                  Extension.subjectAlternativeName,
                  false,
                  buildAlternativeNames(holder.toUri(DOMAIN, limits), hosts))
              .addExtension(Extension.authorityKeyIdentifier, false, buildKeyIdentifier(issuer));
      if (!serves) {
        // Restrict the certificate to client use. libpq does not know our roles, and would
        // otherwise accept it as a server's certificate if a name matched.
        draft.addExtension(
            Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth));
      }
      String certificate = sign(draft, ca.parsePrivateKey(issuer.getPublicKey().getAlgorithm()));
      Path file = directory.resolve(holder.fileName());
      DurableFiles.write(file, PemFile.format(keys.getPrivate()) + certificate);
      X509Certificate issued = PemFile.read(file).parseCertificates().getFirst();
      Files.writeString(
          directory.resolve(ISSUED),
          "%s  until %s  %s%n"
              .formatted(
                  CertificateId.of(issued),
                  issued.getNotAfter().toInstant(),
                  CertificateLimits.of(issued)),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
      return file;
    } catch (GeneralSecurityException | OperatorCreationException | IllegalArgumentException e) {
      throw wrapFailure(e);
    }
  }

  /**
   * Returns the limits in the holder's present certificate, if it has one.
   *
   * @throws IOException if the certificate is damaged, so that a renewal never lifts a limit by
   *     accident
   */
  public CertificateLimits readLimits(CertificateHolder holder) throws IOException {
    Path file = directory.resolve(holder.fileName());
    try {
      return Files.exists(file)
          ? CertificateLimits.of(readCertificate(holder))
          : CertificateLimits.NONE;
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "the limits in %s cannot be read; delete it, and give them again".formatted(file), e);
    }
  }

  /** Whether the holder has a certificate that a server may present. */
  public boolean isForServer(CertificateHolder holder) {
    try {
      List<String> usages = readCertificate(holder).getExtendedKeyUsage();
      return usages == null || usages.contains(KeyPurposeId.id_kp_serverAuth.getId());
    } catch (IOException | GeneralSecurityException e) {
      return false;
    }
  }

  /** Returns for how many days the holder's present certificate was issued, if it has one. */
  public OptionalInt readDays(CertificateHolder holder) {
    try {
      X509Certificate present = readCertificate(holder);
      Duration validity =
          Duration.between(present.getNotBefore().toInstant(), present.getNotAfter().toInstant());
      return OptionalInt.of(Math.clamp(validity.toDays(), 1, Integer.MAX_VALUE));
    } catch (IOException e) {
      return OptionalInt.empty();
    }
  }

  private X509Certificate readCertificate(CertificateHolder holder) throws IOException {
    return PemFile.read(directory.resolve(holder.fileName())).parseCertificates().getFirst();
  }

  /** Returns the DNS names and IP addresses in the holder's present certificate, if it has one. */
  public List<String> readHosts(CertificateHolder holder) {
    try {
      return Stream.ofNullable(readCertificate(holder).getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name ->
              name.getFirst().equals(GeneralName.dNSName)
                  || name.getFirst().equals(GeneralName.iPAddress))
          .map(name -> String.valueOf(name.get(1)))
          .toList();
    } catch (IOException | GeneralSecurityException e) {
      return List.of(); // a damaged certificate is replaced like a missing one
    }
  }

  private static GeneralNames buildAlternativeNames(String uri, List<String> hosts)
      throws IOException {
    List<GeneralName> names = new ArrayList<>();
    names.add(new GeneralName(GeneralName.uniformResourceIdentifier, uri));
    for (String host : hosts) {
      boolean isAddress = IPAddress.isValid(host);
      if (!isAddress && !DNS_NAME.matcher(host).matches()) {
        throw new IOException("'" + host + "' is no DNS name or IP address; correct --host");
      }
      names.add(new GeneralName(isAddress ? GeneralName.iPAddress : GeneralName.dNSName, host));
    }
    return new GeneralNames(names.toArray(GeneralName[]::new));
  }

  /** While a CA is replaced, two roots have the same name. Peers tell them apart by this value. */
  private static AuthorityKeyIdentifier buildKeyIdentifier(X509Certificate issuer)
      throws GeneralSecurityException {
    return new AuthorityKeyIdentifier(
        new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(issuer).getKeyIdentifierOctets());
  }

  private static KeyPair generateKeyPair() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1")); // every TLS library has this curve
    return generator.generateKeyPair();
  }

  @SuppressWarnings("JavaUtilDate") // Bouncy Castle takes no Instant
  private static X509v3CertificateBuilder buildUnsignedCertificate(
      X500Principal issuer, X500Principal subject, KeyPair keys, Instant from, int days)
      throws IOException, GeneralSecurityException {
    BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom());
    Date until = Date.from(from.plus(Duration.ofDays(days)));
    return new JcaX509v3CertificateBuilder(
            issuer, serial, Date.from(from), until, subject, keys.getPublic())
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
  }

  /** Returns the signed certificate in PEM format. */
  private static String sign(X509v3CertificateBuilder draft, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    String algorithm = key.getAlgorithm().equals("RSA") ? "SHA384withRSA" : "SHA384withECDSA";
    var signed = draft.build(new JcaContentSignerBuilder(algorithm).build(key));
    return PemFile.format(new JcaX509CertificateConverter().getCertificate(signed));
  }

  private static IOException wrapFailure(Exception cause) {
    return new IOException("the certificate could not be made: " + cause.getMessage(), cause);
  }
}
