package dev.primacy.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the newest certificate at each handshake. A handshake that has begun continues with the
 * certificate that it has chosen.
 */
final class PresentedCertificate extends X509ExtendedKeyManager {

  /** A certificate chain, the own certificate first, and its private key. */
  record Credential(PrivateKey key, List<X509Certificate> chain) {

    private String alias() {
      return chain.get(0).getSerialNumber().toString();
    }

    // The types are those of Java and of OpenSSL: EC, EC_EC, EC_RSA, RSA, RSASSA-PSS.
    private boolean hasKeyType(String type) {
      return type.startsWith(key.getAlgorithm());
    }
  }

  private final Supplier<Credential> newest;
  private final Map<String, Credential> presented = new ConcurrentHashMap<>();

  PresentedCertificate(Supplier<Credential> newest) {
    this.newest = newest;
  }

  private @Nullable String chooseAlias(String... types) {
    Credential credential = newest.get();
    if (Stream.of(types).noneMatch(credential::hasKeyType)) {
      return null;
    }
    presented.put(credential.alias(), credential);
    return credential.alias();
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return chooseAlias(types);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return chooseAlias(type);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return chooseAlias(types);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return chooseAlias(type);
  }

  @Override
  public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
    return listAliases(type);
  }

  @Override
  public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
    return listAliases(type);
  }

  private String @Nullable [] listAliases(String type) {
    String alias = chooseAlias(type);
    return alias == null ? null : new String[] {alias};
  }

  @Override
  public X509Certificate @Nullable [] getCertificateChain(String alias) {
    Credential credential = presented.get(alias);
    return credential == null ? null : credential.chain().toArray(new X509Certificate[0]);
  }

  @Override
  public @Nullable PrivateKey getPrivateKey(String alias) {
    Credential credential = presented.get(alias);
    return credential == null ? null : credential.key();
  }
}
