package dev.primacy.agent.server.tls;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.datadir.TlsDirectory;
import dev.primacy.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the operator's certificate, key and CAs, and copies them for PostgreSQL. So a half written
 * or wrong file keeps no server from starting, and locks no standby out. The copy of the key also
 * has the owner and the permissions that PostgreSQL demands.
 */
final class CertificateInstaller {
  private final TlsDirectory directory;
  private final ServerTlsSettings settings;
  private final String host;
  private final List<String> problems = new ArrayList<>();

  private CertificateInstaller(LocalServerSettings config, ServerTlsSettings settings) {
    this.directory = config.tlsDirectory();
    this.settings = settings;
    this.host = config.tls().host();
  }

  /** Updates the copies. Returns why a file was not taken, in words for operators. */
  static List<String> install(LocalServerSettings config, ServerTlsSettings settings) {
    CertificateInstaller installer = new CertificateInstaller(config, settings);
    try {
      installer.update();
    } catch (IOException | CertificateException e) {
      installer.refuse(String.valueOf(e.getMessage()));
    }
    return installer.problems;
  }

  private void update() throws IOException, CertificateException {
    List<X509Certificate> roots = new ArrayList<>();
    for (Path file : settings.listCaFiles()) {
      roots.addAll(PemFile.read(file).parseCertificates());
    }
    Optional<PostgresTls.KeyFiles> source = settings.findSourceFiles();
    if (source.isPresent()) {
      ServerCertificate before =
          new ServerCertificate(read(directory.certificateFile()), read(directory.rootsFile()));
      try {
        replaceCertificate(source.get(), roots, before);
      } catch (IOException e) {
        refuse(String.valueOf(e.getMessage())); // a new CA is still needed for the other nodes
      }
      if (before.findFault(host).isEmpty()
          && new ServerCertificate(read(directory.certificateFile()), roots)
              .findFault(host)
              .isPresent()) {
        refuse("the CA of its present certificate is missing in " + settings.listCaFiles());
        return;
      }
    }
    DurableFiles.writeIfChanged(directory.rootsFile(), formatPem(roots));
  }

  private void replaceCertificate(
      PostgresTls.KeyFiles source, List<X509Certificate> roots, ServerCertificate before)
      throws IOException, CertificateException {
    List<X509Certificate> chain = PemFile.read(source.certFile()).parseCertificates();
    if (chain.equals(before.chain())) {
      return;
    }
    PrivateKey key = PemFile.read(source.keyFile()).parsePrivateKeyFor(chain.getFirst());
    ServerCertificate next = new ServerCertificate(chain, roots);
    Optional<String> fault = next.findFault(host);
    if (fault.isEmpty() && before.findFault(host).or(before::checkValidityDates).isEmpty()) {
      fault = next.checkValidityDates();
    }
    if (fault.isPresent() && (before.findFault(host).isEmpty() || next.hasWeakKey())) {
      refuse(
          "%s would be refused, because %s; replace that file"
              .formatted(source.certFile(), fault.get()));
    } else {
      DurableFiles.write(directory.certificateFile(), PemFile.format(key) + formatPem(chain));
    }
  }

  private void refuse(String reason) {
    boolean hasPrevious =
        settings.findSourceFiles().isEmpty() || Files.exists(directory.certificateFile());
    problems.add(
        (hasPrevious
                ? "PostgreSQL continues with its previous certificates: "
                : "PostgreSQL has no certificate: ")
            + reason);
  }

  /** Returns the certificates in a copy; none if it is missing or damaged. */
  static List<X509Certificate> read(Path copy) {
    try {
      return PemFile.read(copy).parseCertificates();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static String formatPem(List<X509Certificate> certificates) throws CertificateException {
    StringBuilder text = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      text.append(PemFile.format(certificate));
    }
    return text.toString();
  }
}
