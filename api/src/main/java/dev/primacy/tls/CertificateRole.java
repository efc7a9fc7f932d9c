package dev.primacy.tls;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What the holder of a certificate may do. Each certificate has exactly one role. */
public enum CertificateRole {
  /** Takes part in the Raft group, and gives orders to agents. */
  MANAGER,
  /** Reports one node of a cluster, and obeys the managers. */
  AGENT,
  /** Sends requests to the managers. */
  OPERATOR,
  /** Reads the topology, health and metrics. */
  CLIENT;

  /** The role as it is written in certificates, file names and commands. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Whether a certificate of this role may state {@link CertificateLimits}. */
  public boolean canBeLimited() {
    return this == OPERATOR || this == CLIENT;
  }

  /** Returns the role with this word; empty if there is none. */
  public static Optional<CertificateRole> of(String word) {
    return Arrays.stream(values()).filter(role -> role.label().equals(word)).findFirst();
  }
}
