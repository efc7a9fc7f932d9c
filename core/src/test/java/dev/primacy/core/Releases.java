package dev.primacy.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The samples of each release's formats, in {@code testing/releases}. Nothing rewrites them. */
public final class Releases {

  private static final Path ROOT = HouseRulesTest.root().resolve("testing/releases");

  private Releases() {}

  /** Returns the sample with this name of each release. */
  public static List<Path> list(String name) throws IOException {
    try (Stream<Path> all = Files.list(ROOT)) {
      List<Path> samples =
          all.filter(Files::isDirectory).sorted().map(release -> release.resolve(name)).toList();
      assertThat(samples).isNotEmpty();
      return samples;
    }
  }

  /** With {@code -Dfreeze=VERSION}, writes a sample of that release, unless it exists. */
  public static void freeze(Path sample, byte[] content) throws IOException {
    if (sample.startsWith(ROOT.resolve(System.getProperty("freeze", "none")))
        && Files.notExists(sample)) {
      Files.write(sample, content);
    }
  }

  /** Checks that this build has all lines that any release had. It may have more. */
  public static void requireKept(String name, Collection<String> now) throws IOException {
    for (Path sample : list(name)) {
      requireKept(sample, now);
    }
  }

  /** The same for one release. */
  public static void requireKept(Path sample, Collection<String> now) throws IOException {
    freeze(sample, (String.join("\n", new TreeSet<>(now)) + "\n").getBytes(UTF_8));
    List<String> released = Files.readAllLines(sample);
    assertThat(released).isNotEmpty();
    assertThat(released.stream().filter(line -> !now.contains(line)))
        .as(
            "changed or removed since %s; see docs/reference/compatibility.md",
            ROOT.relativize(sample))
        .isEmpty();
  }
}
