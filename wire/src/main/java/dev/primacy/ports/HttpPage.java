package dev.primacy.ports;

import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/** Answers the requests of an HTTP port. It may block, and never waits for a caller to read. */
public interface HttpPage {

  /** If this throws, the port closes the connection without a response. */
  Response respond(Request request) throws IOException;

  /**
   * A request without its headers and body, which no page reads.
   *
   * @param session empty on a port without TLS
   */
  record Request(String method, URI uri, Optional<SSLSession> session) {}

  /** A whole response. The port sends its body in UTF-8, and leaves it out for {@code HEAD}. */
  record Response(int status, Map<String, String> headers, String body) {

    public static Response of(int status, String contentType, String body) {
      return new Response(status, Map.of("Content-Type", contentType), body);
    }

    public static Response empty(int status) {
      return new Response(status, Map.of(), "");
    }

    /** Returns a response with one line of plain text. */
    public static Response error(int status, String message) {
      return of(status, "text/plain; charset=utf-8", message + "\n");
    }

    public Response withHeader(String name, String value) {
      Map<String, String> more = new HashMap<>(headers);
      more.put(name, value);
      return new Response(status, Map.copyOf(more), body);
    }
  }
}
