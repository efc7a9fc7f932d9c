package dev.primacy.ports;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpsExchange;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.RevokedCertificates;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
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
    void serve(HttpExchange exchange, CertificateLimits limits) throws IOException;
  }

  private HttpPort() {}

  /** Serves a page on a port of {@link #open}, except to a revoked certificate. */
  public static HttpHandler guardAgainstRevoked(Optional<TlsFiles> tls, Page page) {
    return exchange -> {
      if (tls.isEmpty()) {
        page.serve(exchange, CertificateLimits.NONE);
        return;
      }
      try {
        CallerIdentity caller = CallerIdentity.of(((HttpsExchange) exchange).getSSLSession());
        if (tls.get().revoked().contains(caller.certificate())) {
          sendForbidden(exchange, RevokedCertificates.describeRefusal(caller.certificate()));
        } else {
          page.serve(exchange, caller.limits());
        }
      } catch (CertificateException e) {
        sendForbidden(exchange, "the certificate " + e.getMessage());
      }
    };
  }

  /** Serves a page of one cluster, except to a certificate that is limited to others. */
  public static Page restrictToCluster(String cluster, HttpHandler page) {
    return (exchange, limits) -> {
      if (limits.allowsCluster(cluster)) {
        page.handle(exchange);
      } else {
        sendForbidden(exchange, "this certificate is limited to " + limits.describeClusters());
      }
    };
  }

  private static void sendForbidden(HttpExchange exchange, String why) throws IOException {
    try (exchange) {
      boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
      byte[] body = (why + "\n").getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(FORBIDDEN, hasBody ? body.length : -1);
      if (hasBody) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  /** Serves pages on a port. With TLS, it asks each caller for a certificate. */
  public static HttpListener open(
      InetSocketAddress address, Optional<TlsFiles> tls, HttpHandler pages) throws IOException {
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
      InetSocketAddress address, Optional<SSLContext> tls, HttpHandler pages) throws IOException {
    return new HttpListener(address, tls.map(context -> createEngines(context, false)), pages);
  }
}
