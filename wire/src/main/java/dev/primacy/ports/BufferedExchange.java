package dev.primacy.ports;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpContext;
import com.sun.net.httpserver.HttpPrincipal;
import com.sun.net.httpserver.HttpsExchange;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Gives a page its request, and collects its answer in memory. So no page waits for a caller that
 * does not read. Pages use the JDK's interface, because {@code primacy page} serves one of them
 * with the JDK's server. What no page needs is not supported.
 */
final class BufferedExchange extends HttpsExchange {

  private final SocketChannel channel;
  private final HttpMethod method;
  private final URI uri;
  private final @Nullable SSLSession session;
  private final Headers headers = new Headers();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int status = -1;

  BufferedExchange(
      SocketChannel channel, HttpMethod method, URI uri, @Nullable SSLSession session) {
    this.channel = channel;
    this.method = method;
    this.uri = uri;
    this.session = session;
  }

  FullHttpResponse toResponse() {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(status),
            channel.alloc().heapBuffer(body.size()).writeBytes(body.toByteArray()));
    headers.forEach((name, values) -> response.headers().set(name, values));
    response.headers().set("Connection", "close");
    if (!method.equals(HttpMethod.HEAD)) {
      response.headers().setInt("Content-Length", body.size());
    }
    return response;
  }

  @Override
  public String getRequestMethod() {
    return method.name();
  }

  @Override
  public URI getRequestURI() {
    return uri;
  }

  @Override
  public @Nullable SSLSession getSSLSession() {
    return session;
  }

  @Override
  public InetSocketAddress getRemoteAddress() {
    return channel.remoteAddress();
  }

  @Override
  public InetSocketAddress getLocalAddress() {
    return channel.localAddress();
  }

  @Override
  public Headers getResponseHeaders() {
    return headers;
  }

  @Override
  public void sendResponseHeaders(int code, long length) {
    status = code;
  }

  @Override
  public int getResponseCode() {
    return status;
  }

  @Override
  public OutputStream getResponseBody() {
    return body;
  }

  @Override
  public void close() {}

  @Override
  public Headers getRequestHeaders() {
    throw new UnsupportedOperationException();
  }

  @Override
  public InputStream getRequestBody() {
    throw new UnsupportedOperationException();
  }

  @Override
  public String getProtocol() {
    throw new UnsupportedOperationException();
  }

  @Override
  public HttpContext getHttpContext() {
    throw new UnsupportedOperationException();
  }

  @Override
  public HttpPrincipal getPrincipal() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Object getAttribute(String name) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setAttribute(String name, Object value) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setStreams(InputStream in, OutputStream out) {
    throw new UnsupportedOperationException();
  }
}
