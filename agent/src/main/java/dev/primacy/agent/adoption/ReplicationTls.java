package dev.primacy.agent.adoption;

import dev.primacy.agent.server.tls.OfferedTls;
import dev.primacy.core.id.Address;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Decides how a node secures replication when it is adopted. If the primary offers TLS, replication
 * needs it. Certificates are verified as soon as that is possible for all nodes.
 */
record ReplicationTls(LocalServerSettings config, AdoptionPlan plan) {

  /**
   * Whether this node has replicated before, and only with verified servers. No adoption undoes
   * that.
   */
  static boolean hasVerified(LocalServerSettings config) throws IOException {
    return config.tlsDirectory().isRequired() && Files.exists(config.passFile());
  }

  /** Returns whether replication will need TLS. */
  boolean addToPlan(ExistingServer server, boolean offersTls) throws IOException {
    boolean ofPrimary =
        server
            .upstream()
            .flatMap(this::probeOfferedTls)
            .map(offer -> offer != OfferedTls.NONE)
            .orElse(offersTls);
    if (ofPrimary && !offersTls && config.tls().mode() != PostgresTls.Mode.OPTIONAL) {
      plan.addObstacle(
          "the primary offers TLS, but this standby does not, so the other nodes could not replicate from this standby after a failover",
          "give it a certificate, set ssl = on, and reload");
    }
    if (server.isPrimary() && !offersTls && config.tls().mode() != PostgresTls.Mode.OFF) {
      plan.addNote(
          "PostgreSQL has no TLS, and Primacy leaves TLS off; to use the agents' certificates, type: primacy config set CLUSTER parameters.ssl=on");
    }
    if (server.isPrimary()
        && server.settings().hasValue("ssl", "on")
        && config.tls().own().isEmpty()
        && server
            .settings()
            .findEffectiveLine("ssl_cert_file")
            .filter(ExistingSettings.Line::isWrittenByPrimacy)
            .isEmpty()) {
      plan.addNote(
          "a clone never gets the certificate %s; give a new host its own, in agent.postgres.tls"
              .formatted(server.settings().getValue("ssl_cert_file")));
    }
    return decideWhetherRequired(ofPrimary ? OfferedTls.UNVERIFIED : OfferedTls.NONE);
  }

  /** Like {@link #addToPlan}, for a node that will be cloned. */
  void addForClone(Address primary) throws IOException {
    Optional<OfferedTls> offer = probeOfferedTls(primary);
    if (offer.isPresent()) {
      boolean _ = decideWhetherRequired(offer.get());
      if (offer.get() != OfferedTls.VERIFIED && hasVerified(config)) {
        plan.addNote(
            "this node clones only a primary with a certificate that it can verify; see agent.postgres.tls.ca_file");
      }
    }
  }

  private boolean decideWhetherRequired(OfferedTls offer) throws IOException {
    if (hasVerified(config)) {
      return true;
    }
    boolean encrypted =
        offer != OfferedTls.NONE && config.tls().mode() != PostgresTls.Mode.OPTIONAL;
    plan.addChange(
        encrypted
            ? "replicate only with TLS; certificates are verified once all nodes have a valid certificate"
            : "replicate without requiring TLS",
        () -> {
          config.tlsDirectory().setEncrypted(encrypted);
          if (offer != OfferedTls.VERIFIED && config.tls().mode() != PostgresTls.Mode.OFF) {
            config.tlsDirectory().setRequired(false);
          }
        });
    return encrypted;
  }

  private Optional<OfferedTls> probeOfferedTls(Address primary) {
    try {
      return Optional.of(OfferedTls.probe(primary, config));
    } catch (IOException e) {
      plan.addObstacle(
          "the primary does not answer at %s (%s)".formatted(primary, FailureText.describe(e)),
          "check the firewall, and the primary's listen_addresses and agent.postgres.replication_address");
      return Optional.empty();
    }
  }
}
