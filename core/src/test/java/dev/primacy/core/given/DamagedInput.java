package dev.primacy.core.given;

import com.sun.management.ThreadMXBean;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;

/**
 * Feeds damaged copies of valid input to a parser for a second, or for {@code -Dfuzz.seconds}. The
 * parser may refuse them with an {@link IOException}. Any other exception would end a process.
 */
public final class DamagedInput {

  private static final Duration TIME = Duration.ofSeconds(Long.getLong("fuzz.seconds", 1));
  private static final int[] EXTREMES = {0, 1, -1, 23, 24, 0x7F, 0x80, 0xFFFF, 1 << 30};
  private static final int INPUTS_PER_FILE = 100;
  private static final int MAX_ALLOCATED_BYTES = 16 << 20;
  private static final int MOST_CHANGES = 4;
  private static final int LONGEST_PIECE = 64;

  /** What is tested. */
  @FunctionalInterface
  public interface Parser {
    void read(byte[] input) throws IOException;
  }

  private final Random random;
  private final List<byte[]> valid;

  private DamagedInput(long seed, List<byte[]> valid) {
    this.random = new Random(seed);
    this.valid = valid;
  }

  /** Writes each input to the file first. It tries fewer, because an agent has many files. */
  public static void feedFile(Path file, Parser parser, byte[] valid) throws IOException {
    Files.createDirectories(file.getParent());
    Files.write(file, valid);
    parser.read(valid); // or all inputs might be refused for another reason
    feed(
        System.getProperty("fuzz.seconds") == null ? INPUTS_PER_FILE : Long.MAX_VALUE,
        input -> {
          Files.write(file, input);
          long before = countAllocatedBytes();
          parser.read(input);
          if (countAllocatedBytes() - before > MAX_ALLOCATED_BYTES) {
            throw new AssertionError("it needs too much of the agent's memory");
          }
        },
        valid);
    Files.write(file, valid);
  }

  public static void feedFile(Path file, Parser parser, String valid) throws IOException {
    feedFile(file, parser, valid.getBytes(StandardCharsets.UTF_8));
  }

  private static long countAllocatedBytes() {
    return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
  }

  public static void feed(Parser parser, byte[]... valid) {
    feed(Long.MAX_VALUE, parser, valid);
  }

  private static void feed(long most, Parser parser, byte[]... valid) {
    for (byte[] input : valid) {
      read(parser, input, "of the undamaged input");
      // A power cut leaves these.
      read(parser, new byte[0], "the empty input");
      read(parser, Arrays.copyOf(input, input.length / 2), "the first half");
      read(parser, new byte[input.length], "the input of zeros");
    }
    if (Boolean.getBoolean("jazzer")) {
      JazzerSearch.run(input -> read(parser, input, "the parser"), TIME, valid);
      return;
    }
    long seed = Long.getLong("fuzz.seed", 1);
    DamagedInput inputs = new DamagedInput(seed, List.of(valid));
    long begun = System.nanoTime();
    for (long i = 0; i < most && System.nanoTime() - begun < TIME.toNanos(); i++) {
      read(parser, inputs.next(), "-Dfuzz.seed=" + seed);
    }
  }

  private static void read(Parser parser, byte[] input, String origin) {
    try {
      parser.read(input);
    } catch (IOException e) {
      // refused, as it should be
    } catch (RuntimeException | Error e) {
      String text = Base64.getEncoder().encodeToString(input);
      throw new AssertionError(origin + " fails with this input, in Base64: " + text, e);
    }
  }

  private byte[] next() {
    byte[] input = any().clone();
    for (int changes = 1 + random.nextInt(MOST_CHANGES); changes > 0; changes--) {
      input = change(input, random.nextInt(input.length + 1));
    }
    return input;
  }

  private byte[] any() {
    return valid.get(random.nextInt(valid.size()));
  }

  private byte[] change(byte[] input, int at) {
    int end = Math.min(input.length, at + random.nextInt(LONGEST_PIECE));
    return switch (random.nextInt(6)) {
      case 0 -> Arrays.copyOf(input, at);
      case 1 -> join(input, at, new byte[0], end);
      case 2 -> join(input, at, Arrays.copyOfRange(input, at, end), at);
      case 3 -> join(input, at, piece(any()), end);
      case 4 -> join(input, at, extreme(), Math.min(input.length, at + Integer.BYTES));
      default -> join(input, at, new byte[] {(byte) random.nextInt()}, Math.min(end, at + 1));
    };
  }

  private byte[] piece(byte[] other) {
    int from = random.nextInt(other.length + 1);
    return Arrays.copyOfRange(
        other, from, Math.min(other.length, from + random.nextInt(LONGEST_PIECE)));
  }

  /** A number that lengths and counts often cannot have, in the byte order of this host. */
  private byte[] extreme() {
    int number = EXTREMES[random.nextInt(EXTREMES.length)];
    return new byte[] {
      (byte) number, (byte) (number >> 8), (byte) (number >> 16), (byte) (number >> 24)
    };
  }

  private static byte[] join(byte[] input, int at, byte[] piece, int from) {
    ByteArrayOutputStream joined = new ByteArrayOutputStream(input.length + piece.length);
    joined.write(input, 0, at);
    joined.writeBytes(piece);
    joined.write(input, from, input.length - from);
    return joined.toByteArray();
  }
}
