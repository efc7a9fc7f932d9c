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
      Section parent,
      String name,
      String defaultUser,
      boolean isUsed,
      ConfigurationProblems findings) {
    Section section = parent.requiredSection(name);
    Path file = section.required("password_file", SettingType.PATH);
    if (isUsed && !file.equals(SettingType.PATH.placeholder())) {
      SecretFile.problem(file)
          .ifPresent(trouble ->
              findings.add(
                  section.place("password_file"),
                  section.key("password_file"),
                  trouble.what(),
                  trouble.fix()));
    }
    LocalServerSettings.Login login =
        new LocalServerSettings.Login(
            section.optional("user", SettingType.TEXT, defaultUser), file);
    section.reportUnknown();
    return login;
  }
}
