package dev.primacy.manager.revocation;

import dev.primacy.consensus.LogListener;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Revocation;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.RevokedCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts the revocations of the Raft log in force on this manager, and keeps a copy in a file.
 *
 * <p>A manager opens its ports before it has applied its log, and also while it has no group. The
 * copy keeps a revoked certificate out then.
 */
public final class RevocationFile implements LogListener<AllClusters> {

  private static final Logger LOGGER = LoggerFactory.getLogger(RevocationFile.class);

  private final Path file;
  private final RevokedCertificates revoked;
  // Only the log's thread uses this. The list in the log only grows.
  private int taken;

  private RevocationFile(Path file, RevokedCertificates revoked) {
    this.file = file;
    this.revoked = revoked;
  }

  /** Adds the certificates in the file to {@code revoked}. */
  public static RevocationFile load(Path dataDir, RevokedCertificates revoked) throws IOException {
    Path file = dataDir.resolve("revoked-certificates");
    try {
      DurableFiles.read(file).orElse("").lines().map(CertificateId::parse).forEach(revoked::add);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "%s is damaged: %s. Delete the file; the manager writes it again from its Raft log"
              .formatted(file, e.getMessage()),
          e);
    }
    return new RevocationFile(file, revoked);
  }

  @Override
  public void onApplied(AllClusters state, long index, long term) {
    List<Revocation> all = state.revocations();
    boolean hasGrown = false;
    for (; taken < all.size(); taken++) {
      Revocation revocation = all.get(taken);
      if (revoked.add(CertificateId.parse(revocation.certificate()))) {
        hasGrown = true;
        LOGGER.info(
            "the certificate {} is revoked at the request of {}",
            revocation.certificate(),
            revocation.by());
      }
    }
    if (hasGrown) {
      Thread.ofVirtual().name("revocations").start(this::save); // the log must not wait for a disk
    }
  }

  private synchronized void save() {
    try {
      DurableFiles.write(
          file, revoked.all().stream().map(each -> each + "\n").collect(Collectors.joining()));
    } catch (IOException e) {
      LOGGER.warn(
          "{} could not be written: {}. After a restart, this manager accepts a revoked certificate until it has applied its Raft log; check the disk",
          file,
          FailureText.describe(e));
    }
  }

  @Override
  public void onLeadershipGained(long term) {}

  @Override
  public void onLeadershipLost() {}

  @Override
  public void onLeaderChanged(Optional<ManagerId> leader) {}

  @Override
  public void onFailure(String reason) {}
}
