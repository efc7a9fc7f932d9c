package dev.primacy.api;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/**
 * How a busy manager refuses a connection without a handshake, and how its callers recognize that.
 * With TLS, no text can be sent so early, so the alert {@code user_canceled} stands for the reason.
 */
public final class ConnectionRefusal {

  static final String REASON =
      "the manager gets more new connections than it can serve; try another one, or wait";

  // How BoringSSL, Java and older releases of Java name that alert.
  private static final Pattern ALERT =
      Pattern.compile("ALERT_USER_CANCELLED|user_canceled|Received fatal close_notify alert");
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int SETTINGS = 4;
  private static final int GOAWAY = 7;
  private static final int ENHANCE_YOUR_CALM = 11;

  private ConnectionRefusal() {}

  /** Returns the last bytes for the caller: a fatal TLS alert, or the frames of HTTP/2. */
  public static ByteBuffer encode(boolean hasTls) {
    if (hasTls) {
      return ByteBuffer.wrap(new byte[] {21, 3, 3, 0, 2, 2, 90}); // RFC 8446, sections 5.1 and 6
    }
    byte[] reason = REASON.getBytes(StandardCharsets.US_ASCII);
    int length = 2 * Integer.BYTES + reason.length;
    ByteBuffer frames = ByteBuffer.allocate(2 * FRAME_HEADER_BYTES + length);
    putFrameHeader(frames, SETTINGS, 0);
    putFrameHeader(frames, GOAWAY, length);
    // The last stream is 0, so the caller knows that no request was read.
    return frames.putInt(0).putInt(ENHANCE_YOUR_CALM).put(reason).flip();
  }

  private static void putFrameHeader(ByteBuffer frames, int type, int length) {
    frames.putInt(length << Byte.SIZE | type).put((byte) 0).putInt(0);
  }

  /** Whether a call has failed because of this refusal. */
  static boolean hasCaused(Throwable failure) {
    return failure.getCause() instanceof SSLException alert
        ? ALERT.matcher(String.valueOf(alert.getMessage())).find()
        : String.valueOf(failure.getMessage()).contains(REASON);
  }
}
