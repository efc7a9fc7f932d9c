package dev.primacy.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** Makes certificates for the tests of modules that cannot reach the real CA in {@code cli}. */
public record TestCa(Path directory, String domain) {

  static final String FILE = "ca.pem";
  private static final X500Principal NAME = new X500Principal("CN=Test CA");

  /** Creates a CA, and adds it to the roots of the directory. */
  public static TestCa create(Path directory) throws IOException {
    TestCa ca = open(Files.createDirectories(directory));
    String root =
        ca.write(
            FILE,
            List.of(Extension.create(Extension.basicConstraints, true, new BasicConstraints(true))),
            100,
            3650);
    Files.writeString(
        directory.resolve(TlsFiles.ROOTS),
        root,
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    return ca;
  }

  static TestCa open(Path directory) {
    return new TestCa(directory, "local");
  }

  public Path issue(CertificateHolder holder, int days) throws IOException {
    return issue(holder, 0, days);
  }

  public Path issue(CertificateHolder holder, int daysAgo, int days) throws IOException {
    return issue(holder.fileName(), holder.toUri(domain), daysAgo, days);
  }

  /** Issues a certificate whose URI name ends with this path, and opens it. */
  public TlsFiles issueAndOpen(String path) throws IOException {
    String file = path.replace('/', '_') + ".pem";
    return TlsFiles.open(
        issue(file, "spiffe://" + domain + "/primacy/" + path, 0, 1), ignored -> {});
  }

  /** Names the certificate that these files had first. */
  public static CertificateId id(TlsFiles files) {
    return new CertificateId(files.holder(), files.serialNumbers().get(0));
  }

  private Path issue(String file, String name, int daysAgo, int days) throws IOException {
    GeneralName uri = new GeneralName(GeneralName.uniformResourceIdentifier, name);
    write(
        file,
        List.of(Extension.create(Extension.subjectAlternativeName, false, new GeneralNames(uri))),
        daysAgo,
        days);
    return directory.resolve(file);
  }

  /** Issues a certificate for a host. It began ten days ago, and is valid for so many days. */
  public Path issueForHost(String host, int days, KeyPurposeId purpose) throws IOException {
    GeneralName name =
        new GeneralName(
            IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host);
    write(
        "host.pem",
        List.of(
            Extension.create(Extension.subjectAlternativeName, false, new GeneralNames(name)),
            Extension.create(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose))),
        10,
        days);
    return directory.resolve("host.pem");
  }

  /** Writes a new key with its certificate, and returns the certificate. */
  @SuppressWarnings("JavaUtilDate") // Bouncy Castle takes no Instant
  private String write(String file, List<Extension> extensions, int daysAgo, int days)
      throws IOException {
    Instant from = Instant.now().minus(Duration.ofDays(daysAgo).plusHours(1));
    Date until = Date.from(from.plus(Duration.ofDays(days)));
    boolean isRoot = file.equals(FILE);
    X500Principal subject = isRoot ? NAME : new X500Principal("CN=" + file);
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(256);
      KeyPair keys = generator.generateKeyPair();
      PrivateKey signer =
          isRoot ? keys.getPrivate() : PemFile.read(directory.resolve(FILE)).parsePrivateKey("EC");
      var draft =
          new JcaX509v3CertificateBuilder(
              NAME,
              new BigInteger(64, new SecureRandom()),
              Date.from(from),
              until,
              subject,
              keys.getPublic());
      // OpenSSL tells CAs of the same name apart by these values.
      var ids = new JcaX509ExtensionUtils();
      var issuer =
          isRoot
              ? keys.getPublic()
              : PemFile.read(directory.resolve(FILE)).parseCertificates().get(0).getPublicKey();
      draft.addExtension(
          Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(keys.getPublic()));
      draft.addExtension(
          Extension.authorityKeyIdentifier, false, ids.createAuthorityKeyIdentifier(issuer));
      for (Extension extension : extensions) {
        draft.addExtension(extension);
      }
      var signed = draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer));
      String certificate = PemFile.format(new JcaX509CertificateConverter().getCertificate(signed));
      Path temporary = Files.createTempFile(Files.createDirectories(directory), "draft", "");
      Files.writeString(temporary, PemFile.format(keys.getPrivate()) + certificate);
      Files.move(temporary, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
      return certificate;
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException(e);
    }
  }
}
