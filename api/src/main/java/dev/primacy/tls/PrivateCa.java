package dev.primacy.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * A certificate authority for those who have none. Its private key is the file {@code ca.pem},
 * which belongs on no host of a cluster. Java's own {@code keytool} makes the certificates.
 */
public final class PrivateCa {

  /** The file with the private key and the certificate of the CA. */
  public static final String FILE = "ca.pem";

  private static final int CA_DAYS = 3650;
  private static final String NOW = "-1H"; // clocks differ
  private static final String PASSWORD = "in-a-private-directory";

  private static final String DOMAIN = "local";

  private final Path directory;
  private final String domain;

  PrivateCa(Path directory, String domain) {
    this.directory = directory;
    this.domain = domain;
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
    PrivateCa ca = new PrivateCa(directory, DOMAIN);
    ca.inKeyStore(store -> {
      keytool(
          store,
          "-genkeypair",
          "-alias",
          "ca",
          "-dname",
          "CN=Primacy CA",
          "-ext",
          "bc:critical=ca:true",
          "-ext",
          "ku:critical=keyCertSign,cRLSign",
          "-startdate",
          NOW,
          "-validity",
          String.valueOf(CA_DAYS));
      Entry made = Entry.of(store, "ca");
      writePrivate(directory.resolve(FILE), made.text());
      Path roots = directory.resolve(TlsFiles.ROOTS);
      String before = Files.exists(roots) ? Files.readString(roots) : "";
      Files.writeString(roots, before + PemFile.write(made.chain().get(0)));
    });
    return ca;
  }

  /** Opens the CA of a directory. */
  public static PrivateCa open(Path directory) throws IOException {
    if (Files.notExists(directory.resolve(FILE))) {
      throw new IOException(
          directory.resolve(FILE)
              + " does not exist; to create a CA there: primacy cert create-ca");
    }
    return new PrivateCa(directory, DOMAIN);
  }

  /**
   * Issues a certificate, and writes it into the directory. A certificate that is there already is
   * replaced.
   *
   * @param hosts the DNS names and IP addresses for which programs such as {@code curl} accept it;
   *     Primacy itself needs none
   */
  public Path issue(CertificateHolder holder, List<String> hosts, int days) throws IOException {
    return issue(holder, hosts, NOW, days);
  }

  /**
   * Issues a certificate that begins at another time.
   *
   * @param from an offset of {@code keytool}, such as {@code -3d}
   */
  public Path issue(CertificateHolder holder, List<String> hosts, String from, int days)
      throws IOException {
    StringBuilder names = new StringBuilder("san=uri:" + holder.uri(domain));
    hosts.forEach(host -> names.append(isAddress(host) ? ",ip:" : ",dns:").append(host));
    Path file = directory.resolve(holder.file());
    inKeyStore(store -> {
      importCa(store);
      keytool(
          store,
          "-genkeypair",
          "-alias",
          "own",
          "-signer",
          "ca",
          "-dname",
          "CN=" + holder.file().replace(".pem", ""),
          "-ext",
          names.toString(),
          "-startdate",
          from,
          "-validity",
          String.valueOf(days));
      writePrivate(file, Entry.of(store, "own").text());
    });
    return file;
  }

  private static boolean isAddress(String host) {
    return host.contains(":") || host.matches("[0-9.]+");
  }

  private void importCa(Path store) throws IOException, GeneralSecurityException {
    PemFile file = PemFile.read(directory.resolve(FILE));
    X509Certificate certificate = file.certificates().get(0);
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, PASSWORD.toCharArray());
    keys.setKeyEntry(
        "ca",
        file.key(certificate.getPublicKey().getAlgorithm()),
        PASSWORD.toCharArray(),
        new Certificate[] {certificate});
    try (var out = Files.newOutputStream(store)) {
      keys.store(out, PASSWORD.toCharArray());
    }
  }

  /** A private key with its certificates, as {@code keytool} has made them. */
  private record Entry(PrivateKey key, List<X509Certificate> chain) {

    static Entry of(Path store, String alias) throws IOException, GeneralSecurityException {
      KeyStore keys = KeyStore.getInstance("PKCS12");
      try (InputStream in = Files.newInputStream(store)) {
        keys.load(in, PASSWORD.toCharArray());
      }
      return new Entry(
          (PrivateKey) keys.getKey(alias, PASSWORD.toCharArray()),
          List.of((X509Certificate) keys.getCertificate(alias)));
    }

    String text() throws GeneralSecurityException {
      return PemFile.write(key) + PemFile.write(chain.get(0));
    }
  }

  private interface Work {
    void on(Path store) throws IOException, GeneralSecurityException;
  }

  private void inKeyStore(Work work) throws IOException {
    // Only this user can enter the directory, so the password protects nothing.
    Path temporary = Files.createTempDirectory("primacy-ca");
    Path store = temporary.resolve("keys.p12");
    try {
      work.on(store);
    } catch (GeneralSecurityException e) {
      throw new IOException("the certificate could not be made: " + e.getMessage(), e);
    } finally {
      Files.deleteIfExists(store);
      Files.delete(temporary);
    }
  }

  private static void keytool(Path store, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    // The store is temporary, so it needs none of the slow protection against guessing.
    command.add("-J-Dkeystore.pkcs12.keyPbeIterationCount=1");
    command.add("-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE");
    command.addAll(List.of(arguments));
    command.addAll(
        List.of(
            "-keyalg",
            "EC",
            "-groupname",
            "secp256r1", // every TLS library has this curve
            "-keystore",
            store.toString(),
            "-storepass",
            PASSWORD));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException("keytool failed: " + said.strip());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Replaces the file at once, so that a process that reads it finds the old or the new one. */
  private static void writePrivate(Path file, String text) throws IOException {
    Path draft =
        Files.createTempFile(
            file.toAbsolutePath().getParent(),
            "draft",
            "",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(draft, text);
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
