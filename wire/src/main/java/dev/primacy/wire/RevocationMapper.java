package dev.primacy.wire;

import dev.primacy.core.cluster.Revocation;

/** Converts the revocation of a certificate to its message, and back. */
public final class RevocationMapper {

  private RevocationMapper() {}

  public static dev.primacy.api.v1.Revocation write(Revocation revocation) {
    return dev.primacy.api.v1.Revocation.newBuilder()
        .setCertificate(revocation.certificate())
        .setAtMillis(revocation.atMillis())
        .setBy(revocation.by())
        .build();
  }

  public static Revocation read(dev.primacy.api.v1.Revocation revocation) {
    return new Revocation(
        revocation.getCertificate(), revocation.getAtMillis(), revocation.getBy());
  }
}
