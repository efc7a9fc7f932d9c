package dev.primacy.ports;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpContext;
import com.sun.net.httpserver.HttpPrincipal;
import com.sun.net.httpserver.HttpsExchange;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/**
 * One request of an {@link HttpListener}, and its answer. All pages only read, so a request is just
 * a method and a path. The answer stays in memory, so that no page waits for a slow caller.
 */
final class BufferedExchange extends HttpsExchange {

  private static final int LONGEST_REQUEST = 32 * 1024;
  private static final Pattern REQUEST =
      Pattern.compile("([A-Z]+) ((?:/|https?://)\\S*) HTTP/1\\.[01]\\s");
  private static final Map<Integer, String> REASONS =
      Map.of(
          200,
          "OK",
          403,
          "Forbidden",
          404,
          "Not Found",
          405,
          "Method Not Allowed",
          503,
          "Service Unavailable");

  private final Socket socket;
  private final String method;
  private final URI uri;
  private final Headers headers = new Headers();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int status = 500;

  private BufferedExchange(Socket socket, String method, URI uri) {
    this.socket = socket;
    this.method = method;
    this.uri = uri;
  }

  /** Reads up to the empty line that ends the headers. */
  static BufferedExchange read(Socket socket) throws IOException {
    InputStream in = new BufferedInputStream(socket.getInputStream());
    StringBuilder text = new StringBuilder();
    for (int lineEnds = 0; lineEnds < 2; ) {
      int next = in.read();
      if (next < 0 || text.length() == LONGEST_REQUEST) {
        throw new IOException("the request has no end");
      }
      text.append((char) next);
      if (next != '\r') {
        lineEnds = next == '\n' ? lineEnds + 1 : 0;
      }
    }
    Matcher request = REQUEST.matcher(text);
    if (!request.lookingAt()) {
      throw new IOException("this is no HTTP request");
    }
    try {
      // After two slashes, the path would be read as a host.
      return new BufferedExchange(
          socket, request.group(1), new URI(request.group(2).replaceFirst("^/+", "/")));
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
  }

  void send() throws IOException {
    boolean hasBody = !method.equals("HEAD");
    headers.set("Connection", "close");
    if (hasBody) {
      headers.set("Content-Length", Integer.toString(body.size()));
    }
    StringBuilder head =
        new StringBuilder("HTTP/1.1 " + status + " " + REASONS.getOrDefault(status, "") + "\r\n");
    headers.forEach(
        (name, values) -> head.append(name + ": " + String.join(", ", values) + "\r\n"));
    OutputStream out = new BufferedOutputStream(socket.getOutputStream());
    out.write((head + "\r\n").getBytes(StandardCharsets.US_ASCII));
    if (hasBody) {
      body.writeTo(out);
    }
    out.flush();
  }

  @Override
  public String getRequestMethod() {
    return method;
  }

  @Override
  public URI getRequestURI() {
    return uri;
  }

  @Override
  public SSLSession getSSLSession() {
    return ((SSLSocket) socket).getSession();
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
  public void close() {
    // The listener sends the answer.
  }

  // No page needs what follows.

  @Override
  public Headers getRequestHeaders() {
    throw new UnsupportedOperationException();
  }

  @Override
  public InputStream getRequestBody() {
    throw new UnsupportedOperationException();
  }

  @Override
  public HttpContext getHttpContext() {
    throw new UnsupportedOperationException();
  }

  @Override
  public InetSocketAddress getRemoteAddress() {
    throw new UnsupportedOperationException();
  }

  @Override
  public InetSocketAddress getLocalAddress() {
    throw new UnsupportedOperationException();
  }

  @Override
  public String getProtocol() {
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

  @Override
  public HttpPrincipal getPrincipal() {
    throw new UnsupportedOperationException();
  }
}
