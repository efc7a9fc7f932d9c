package dev.primacy.os;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CoderResult;

/**
 * Converts files of PostgreSQL to text and back, without changing a byte. PostgreSQL does not care
 * about the encoding of its files, so they may contain anything, for example a comment in Latin-1.
 *
 * <p>Text in UTF-8 becomes ordinary text. Each byte that is not UTF-8 becomes one character in the
 * range U+DC80 to U+DCFF, which no valid text contains. Python calls this {@code surrogateescape}.
 */
public final class LosslessText {

  private static final int ESCAPE = 0xDC00;
  private static final int MIN_ESCAPED_BYTE = 0x80;
  private static final int MAX_ESCAPED_BYTE = 0xFF;

  private LosslessText() {}

  public static String decode(byte[] content) {
    String usual = new String(content, UTF_8); // many times faster than a decoder
    if (usual.indexOf('\uFFFD') < 0) {
      return usual;
    }
    CharsetDecoder decoder = UTF_8.newDecoder(); // it reports each byte that is not UTF-8
    ByteBuffer bytes = ByteBuffer.wrap(content);
    CharBuffer text = CharBuffer.allocate(content.length + 1);
    CoderResult result = decoder.decode(bytes, text, true);
    while (result.isError()) {
      for (int i = 0; i < result.length(); i++) {
        text.put((char) (ESCAPE + Byte.toUnsignedInt(bytes.get())));
      }
      result = decoder.reset().decode(bytes, text, true);
    }
    return text.flip().toString();
  }

  /** Returns the bytes of a text that {@link #decode} made, or of any other text in UTF-8. */
  public static byte[] encode(String text) {
    CharsetEncoder encoder = UTF_8.newEncoder();
    CharBuffer chars = CharBuffer.wrap(text);
    ByteBuffer bytes =
        ByteBuffer.allocate((int) Math.ceil(encoder.maxBytesPerChar()) * (text.length() + 1));
    CoderResult result = encoder.encode(chars, bytes, true);
    while (result.isError()) {
      int escaped = chars.get() - ESCAPE;
      bytes.put(
          (byte) (escaped >= MIN_ESCAPED_BYTE && escaped <= MAX_ESCAPED_BYTE ? escaped : '?'));
      result = encoder.reset().encode(chars, bytes, true);
    }
    byte[] content = new byte[bytes.flip().remaining()];
    bytes.get(content);
    return content;
  }
}
