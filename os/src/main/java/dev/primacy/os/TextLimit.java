package dev.primacy.os;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/** Truncates a text whose length somebody else decides. */
public final class TextLimit {

  private static final int SUFFIX_BYTES = 32;

  private TextLimit() {}

  /** Returns at most so many bytes of UTF-8. A truncated text says how much is missing. */
  public static String truncate(String text, int maxBytes) {
    if (text.length() <= maxBytes && text.getBytes(UTF_8).length <= maxBytes) {
      return text;
    }
    CharBuffer rest = CharBuffer.wrap(text);
    UTF_8
        .newEncoder()
        .encode(rest, ByteBuffer.allocate(Math.max(0, maxBytes - SUFFIX_BYTES)), true);
    return text.substring(0, rest.position()) + "... (" + rest.remaining() + " more characters)";
  }
}
