package dev.primacy.os.linux;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The user of this process. Linking {@code geteuid} would slow down each short command. */
public final class EffectiveUser {

  private EffectiveUser() {}

  public static boolean isRoot() {
    try {
      // Unlike the files in it, this directory always belongs to the effective user.
      return Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
