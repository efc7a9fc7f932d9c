package dev.primacy.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificate of this process, and the roots that it trusts. Both are files of one directory:
 * {@code ROLE-NAME.pem} with the private key and the certificate, and {@code roots.pem} with one or
 * more CA certificates.
 *
 * <p>A changed file is used from the next connection on. If it is damaged, the previous content
 * remains in use.
 */
public final class TlsFiles {

  /** The file with the CA certificates. */
  public static final String ROOTS = "roots.pem";

  private final Path own;
  private final Path roots;
  private final Consumer<String> warnings;
  private final RevokedCertificates revoked = new RevokedCertificates();
  private final Set<String> serials = new ConcurrentSkipListSet<>();
  private volatile Loaded loaded;

  /** What both files contained when they were read. */
  private record Loaded(
      FileTime ownTime,
      FileTime rootsTime,
      CertificateHolder holder,
      PresentedCertificate.Credential credential,
      TrustedRoots trust) {}

  private TlsFiles(Path own, Path roots, Consumer<String> warnings) throws IOException {
    this.own = own;
    this.roots = roots;
    this.warnings = new WarningLimit(warnings);
    this.loaded = load();
  }

  /**
   * Opens the certificate of one process.
   *
   * @param warnings receives each problem that does not end a connection yet, for the log
   * @throws IOException if a file is missing or wrong; the message says how to correct it
   */
  public static TlsFiles open(Path directory, CertificateHolder holder, Consumer<String> warnings)
      throws IOException {
    TlsFiles files =
        new TlsFiles(directory.resolve(holder.fileName()), directory.resolve(ROOTS), warnings);
    files.requireSame(files.loaded, holder);
    return files;
  }

  /** Opens the certificate of this role. The directory must contain exactly one. */
  public static TlsFiles open(Path directory, CertificateRole role, Consumer<String> warnings)
      throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, role.label() + "-*.pem")) {
      files.forEach(found::add);
    }
    if (found.size() != 1) {
      throw new IOException(
          "%s must contain one file %s-NAME.pem, but contains %d; to make one: primacy cert issue %s NAME"
              .formatted(directory, role.label(), found.size(), role.label()));
    }
    return new TlsFiles(found.get(0), directory.resolve(ROOTS), warnings);
  }

  /** Opens the certificate in this file, with the roots beside it. */
  public static TlsFiles open(Path file, Consumer<String> warnings) throws IOException {
    return new TlsFiles(file, file.resolveSibling(ROOTS), warnings);
  }

  private void requireSame(Loaded read, CertificateHolder expected) throws IOException {
    if (!read.holder().equals(expected)) {
      throw new IOException(
          "%s is the certificate of %s; issue one for %s".formatted(own, read.holder(), expected));
    }
  }

  public CertificateHolder holder() {
    return loaded.holder();
  }

  /** Returns how long this process' certificate is still valid; negative after its end. */
  public Duration remainingValidity() {
    return Duration.between(
        Instant.now(), TrustedRoots.findEarliestExpiry(reloadIfChanged().credential().chain()));
  }

  public boolean isRenewalOverdue() {
    return Instant.now()
        .isAfter(CertificateExpiry.computeRenewalDeadline(reloadIfChanged().credential().chain()));
  }

  /**
   * Returns the serial numbers of the certificates that this process has had since its start. An
   * open connection may still use any of them.
   */
  public List<String> serialNumbers() {
    return List.copyOf(serials);
  }

  /**
   * Returns the serial number of the certificate that a new connection would present. A client
   * reconnects when it changes, because managers know only the certificate of the handshake.
   */
  public BigInteger readSerialNumber() {
    return reloadIfChanged().credential().chain().get(0).getSerialNumber();
  }

  public RevokedCertificates revoked() {
    return revoked;
  }

  /** Presents the newest certificate at each connection. */
  public KeyManager createKeyManager() {
    return new PresentedCertificate(() -> reloadIfChanged().credential());
  }

  /** Accepts peers with one of these roles. */
  public TrustManager createTrustManager(Set<CertificateRole> roles) {
    return new PeerCertificateCheck(roles, () -> reloadIfChanged().trust(), revoked, warnings);
  }

  /** Returns a context for servers and clients that use no gRPC. */
  public SSLContext createSslContext(Set<CertificateRole> peers) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {createKeyManager()},
          new TrustManager[] {createTrustManager(peers)},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has TLS", e);
    }
  }

  private Loaded reloadIfChanged() {
    Loaded known = loaded;
    try {
      if (!Files.getLastModifiedTime(own).equals(known.ownTime())
          || !Files.getLastModifiedTime(roots).equals(known.rootsTime())) {
        Loaded read = load();
        requireSame(read, known.holder());
        loaded = read;
        return read;
      }
    } catch (IOException e) {
      warnings.accept("the previous certificate stays in use: " + e.getMessage());
    }
    return known;
  }

  private Loaded load() throws IOException {
    // The times are read first, so that a change during the reading is noticed later.
    FileTime ownTime = readModificationTime(own);
    FileTime rootsTime = readModificationTime(roots);
    PemFile file = PemFile.read(own);
    List<X509Certificate> chain = file.parseCertificates();
    X509Certificate certificate = chain.get(0);
    PrivateKey key = file.parsePrivateKeyFor(certificate);
    Set<TrustAnchor> anchors =
        PemFile.read(roots).parseCertificates().stream()
            .map(root -> new TrustAnchor(root, null))
            .collect(Collectors.toUnmodifiableSet());
    try {
      TrustedRoots trust = new TrustedRoots(anchors, CertificateHolder.readDomain(certificate));
      // Peers with the same roots would refuse a certificate of another CA. An expired one is
      // accepted here, because most peers still accept it.
      trust.check(chain, TrustedRoots.findEarliestExpiry(chain));
      CertificateLimits.of(certificate); // peers would refuse limits that cannot be read
      serials.add(CertificateId.of(certificate).serial());
      return new Loaded(
          ownTime,
          rootsTime,
          CertificateHolder.of(certificate),
          new PresentedCertificate.Credential(key, chain),
          trust);
    } catch (CertificateException e) {
      throw new IOException(own + ": the certificate " + e.getMessage(), e);
    }
  }

  private static FileTime readModificationTime(Path file) {
    try {
      return Files.getLastModifiedTime(file);
    } catch (IOException e) {
      // The later attempt to read the file reports the cause.
      return FileTime.fromMillis(0);
    }
  }

  /** Equal if the files are the same ones, whatever they contain. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TlsFiles files && files.own.equals(own) && files.roots.equals(roots);
  }

  @Override
  public int hashCode() {
    return Objects.hash(own, roots);
  }
}
