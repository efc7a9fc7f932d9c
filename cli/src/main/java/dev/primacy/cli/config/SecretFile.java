package dev.primacy.cli.config;

import dev.primacy.os.OperatorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;

/** Checks a file that contains a password, before it is used. */
final class SecretFile {

  /** What is wrong with a file, and how to fix it. */
  record Trouble(String what, String fix) {}

  private SecretFile() {}

  static Optional<Trouble> findProblem(Path file) {
    try {
      if (Files.notExists(file)) {
        return buildTrouble(
            file + " does not exist", "create it with the password, readable only by its owner");
      }
      if (Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
        return buildTrouble(file + " can be read by every user", "chmod 0640 " + file);
      }
      if (OperatorText.read(file).isBlank()) {
        return buildTrouble(file + " is empty", "write the password into it");
      }
      return Optional.empty();
    } catch (OperatorText.Unusable e) {
      return buildTrouble(file + " " + e.what, e.fix);
    } catch (IOException e) {
      return buildTrouble(file + " cannot be read by this user", "make this user its owner");
    }
  }

  private static Optional<Trouble> buildTrouble(String what, String fix) {
    return Optional.of(new Trouble(what, fix));
  }
}
