package dev.primacy.ports;

import dev.primacy.ports.HttpPage.Request;
import dev.primacy.ports.HttpPage.Response;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.RevokedCertificates;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/** Opens a port for health and metrics: HTTPS for callers with a certificate, or plain HTTP. */
public final class HttpPort {

  private static final int FORBIDDEN = 403;

  /** A page that shows each caller only what the limits of its certificate allow. */
  public interface Page {
    Response respond(Request request, CertificateLimits limits) throws IOException;
  }

  private HttpPort() {}

  /** Serves a page on a port of {@link #open}, except to a revoked certificate. */
  public static HttpPage guardAgainstRevoked(Optional<TlsFiles> tls, Page page) {
    return request -> {
      if (tls.isEmpty()) {
        return page.respond(request, CertificateLimits.NONE);
      }
      try {
        CallerIdentity caller = CallerIdentity.of(request.session().orElse(null));
        return tls.get().revoked().contains(caller.certificate())
            ? Response.error(FORBIDDEN, RevokedCertificates.describeRefusal(caller.certificate()))
            : page.respond(request, caller.limits());
      } catch (CertificateException e) {
        return Response.error(FORBIDDEN, "the certificate " + e.getMessage());
      }
    };
  }

  /** Serves a page of one cluster, except to a certificate that is limited to others. */
  public static Page restrictToCluster(String cluster, HttpPage page) {
    return (request, limits) ->
        limits.allowsCluster(cluster)
            ? page.respond(request)
            : Response.error(
                FORBIDDEN, "this certificate is limited to " + limits.describeClusters());
  }

  /** Serves pages on a port. With TLS, it asks each caller for a certificate. */
  public static HttpListener open(InetSocketAddress address, Optional<TlsFiles> tls, HttpPage pages)
      throws IOException {
    Optional<SSLContext> mutual =
        tls.map(own -> own.createSslContext(EnumSet.allOf(CertificateRole.class)));
    return new HttpListener(address, mutual.map(context -> createEngines(context, true)), pages);
  }

  private static Supplier<SSLEngine> createEngines(SSLContext context, boolean needsCertificate) {
    return () -> {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      engine.setNeedClientAuth(needsCertificate);
      return engine;
    };
  }

  /** Serves pages on a port that asks no caller for a certificate. */
  public static HttpListener openToAll(
      InetSocketAddress address, Optional<SSLContext> tls, HttpPage pages) throws IOException {
    return new HttpListener(address, tls.map(context -> createEngines(context, false)), pages);
  }
}
