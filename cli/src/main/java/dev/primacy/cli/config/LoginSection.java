package dev.primacy.cli.config;

import dev.primacy.postgres.datadir.LocalServerSettings;
import java.nio.file.Path;

/** Reads the user name and the password file of a PostgreSQL role that logs in over the network. */
final class LoginSection {

  private LoginSection() {}

  /**
   * Reads the section of the given name.
   *
   * @param isUsed whether this process opens the password file. If not, only another user may be
   *     able to read it
   */
  static LocalServerSettings.Login read(
      Section parent, String name, String defaultUser, boolean isUsed) {
    Section section = parent.requireSection(name);
    Path file = section.readRequired("password_file", SettingType.PATH);
    if (isUsed && !file.equals(SettingType.PATH.placeholder())) {
      SecretFile.findProblem(file)
          .ifPresent(
              trouble -> section.reportProblem("password_file", trouble.what(), trouble.fix()));
    }
    LocalServerSettings.Login login =
        new LocalServerSettings.Login(
            section.readOptional("user", SettingType.TEXT, defaultUser), file);
    section.reportUnknownKeys();
    return login;
  }
}
