package dev.primacy.manager.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The version of this build, for people. */
public final class BuildVersion {

  public static final String TEXT = read();

  private BuildVersion() {}

  /** Reads the resource that the build has written. */
  private static String read() {
    try (InputStream resource =
        BuildVersion.class.getResourceAsStream("/dev/primacy/manager/version")) {
      if (resource == null) {
        throw new IllegalStateException("the build left out the resource 'version'");
      }
      return new String(resource.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
