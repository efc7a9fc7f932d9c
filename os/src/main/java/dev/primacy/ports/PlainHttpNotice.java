package dev.primacy.ports;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Tells a caller that speaks plain HTTP that the port needs TLS. The JDK's engine still refuses the
 * connection. Only its last message, which such a caller cannot read, is replaced by an HTTP error.
 * The JDK's HTTPS server has no other place for that than the engine.
 */
final class PlainHttpNotice extends SSLEngine {

  private static final String TEXT =
      """
      This port of Primacy needs HTTPS and a certificate:
        curl --cacert roots.pem --cert client-NAME.pem https://HOST:PORT/
      For health checks without TLS, set agent.health. To see the cluster: primacy status
      """;
  private static final String ANSWER =
      "HTTP/1.1 400 This port needs HTTPS\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: "
          + TEXT.length()
          + "\r\n\r\n"
          + TEXT;

  private final SSLEngine tls;
  private volatile boolean hasRead;
  private volatile boolean isPlain;

  private PlainHttpNotice(SSLEngine tls) {
    this.tls = tls;
  }

  /** Returns a context whose engines give the notice. */
  static SSLContext addTo(SSLContext context) {
    return new SSLContext(new Engines(context), context.getProvider(), context.getProtocol()) {};
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length)
      throws SSLException {
    if (!hasRead && source.hasRemaining()) {
      hasRead = true;
      byte first = source.get(source.position());
      isPlain = first >= 'A' && first <= 'Z'; // as in GET; TLS begins with the byte 22
    }
    return tls.unwrap(source, targets, offset, length);
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    int start = target.position();
    SSLEngineResult result = tls.wrap(sources, offset, length, target);
    if (!isPlain || result.bytesProduced() == 0) {
      return result;
    }
    target.position(start).put(ANSWER.getBytes(StandardCharsets.US_ASCII));
    return new SSLEngineResult(result.getStatus(), result.getHandshakeStatus(), 0, ANSWER.length());
  }

  // All that follows only passes calls on.

  @Override
  public Runnable getDelegatedTask() {
    return tls.getDelegatedTask();
  }

  @Override
  public void closeInbound() throws SSLException {
    tls.closeInbound();
  }

  @Override
  public boolean isInboundDone() {
    return tls.isInboundDone();
  }

  @Override
  public void closeOutbound() {
    tls.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return tls.isOutboundDone();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return tls.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return tls.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    tls.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return tls.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return tls.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    tls.setEnabledProtocols(protocols);
  }

  @Override
  public SSLSession getSession() {
    return tls.getSession();
  }

  @Override
  public void beginHandshake() throws SSLException {
    tls.beginHandshake();
  }

  @Override
  public SSLEngineResult.HandshakeStatus getHandshakeStatus() {
    return tls.getHandshakeStatus();
  }

  @Override
  public void setUseClientMode(boolean mode) {
    tls.setUseClientMode(mode);
  }

  @Override
  public boolean getUseClientMode() {
    return tls.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean need) {
    tls.setNeedClientAuth(need);
  }

  @Override
  public boolean getNeedClientAuth() {
    return tls.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean want) {
    tls.setWantClientAuth(want);
  }

  @Override
  public boolean getWantClientAuth() {
    return tls.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean enable) {
    tls.setEnableSessionCreation(enable);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return tls.getEnableSessionCreation();
  }

  @Override
  public void setSSLParameters(SSLParameters parameters) {
    tls.setSSLParameters(parameters);
  }

  private static final class Engines extends SSLContextSpi {
    private final SSLContext context;

    Engines(SSLContext context) {
      this.context = context;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return new PlainHttpNotice(context.createSSLEngine());
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return new PlainHttpNotice(context.createSSLEngine(host, port));
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new IllegalStateException("the context is already initialized");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return context.getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return context.getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return context.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return context.getClientSessionContext();
    }
  }
}
