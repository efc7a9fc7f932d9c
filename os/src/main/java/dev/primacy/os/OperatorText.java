package dev.primacy.os;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Reads a text file that an operator wrote. A byte order mark and CRLF change nothing. {@link
 * DurableFiles#read} is for files whose bytes must be kept.
 */
public final class OperatorText {

  public static final int MAX_BYTES = 1 << 20;

  /** The file can be read, but is no configuration or password. */
  public static final class Unusable extends IOException {
    private static final long serialVersionUID = 1;

    public final String what;
    public final String fix;

    private Unusable(String name, String what, String fix) {
      super("%s %s; %s".formatted(name, what, fix));
      this.what = what;
      this.fix = fix;
    }
  }

  private OperatorText() {}

  public static String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return read(file.toString(), in);
    }
  }

  public static String read(String name, InputStream in) throws IOException {
    byte[] content = in.readNBytes(MAX_BYTES + 1);
    if (content.length > MAX_BYTES) {
      throw new Unusable(name, "is larger than 1MB", "check that it is the right file");
    }
    Charset charset = chooseCharset(content);
    if (!Arrays.equals(new String(content, charset).getBytes(charset), content)) {
      throw new Unusable(name, "is not UTF-8", "save it as UTF-8");
    }
    return decode(content);
  }

  /** Refuses nothing: bytes that are no character become the replacement character. */
  public static String decode(byte[] content) {
    return new String(content, chooseCharset(content))
        .replaceFirst("^\uFEFF", "")
        .replace("\r\n", "\n");
  }

  /** Windows PowerShell saves redirected output as UTF-16 with a byte order mark. */
  private static Charset chooseCharset(byte[] content) {
    return switch (content.length < 2 ? 0 : ByteBuffer.wrap(content).getChar()) {
      case 0xFFFE -> UTF_16LE;
      case 0xFEFF -> UTF_16BE;
      default -> UTF_8;
    };
  }
}
