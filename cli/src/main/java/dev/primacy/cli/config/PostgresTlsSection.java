package dev.primacy.cli.config;

import dev.primacy.core.id.Address;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.tls.TlsFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads {@code agent.postgres.tls}. The running agent opens the files, and reports their faults.
 */
final class PostgresTlsSection {
  private static final SettingType<String> MODE = SettingType.oneOf("auto", "optional", "off");

  private PostgresTlsSection() {}

  /**
   * Reads the section, which may be empty.
   *
   * @param agentFile the agent's certificate, if this host has Primacy's certificates
   */
  static PostgresTls read(Section section, Optional<Path> agentFile, Address replicationAddress) {
    Optional<PostgresTls.KeyFiles> own =
        section.has("cert_file") || section.has("key_file")
            ? Optional.of(
                new PostgresTls.KeyFiles(
                    section.readRequired("cert_file", SettingType.PATH),
                    section.readRequired("key_file", SettingType.PATH)))
            : Optional.empty();
    List<Path> caFiles = new ArrayList<>();
    agentFile.ifPresent(file -> caFiles.add(file.resolveSibling(TlsFiles.ROOTS)));
    if (section.has("ca_file") || (own.isPresent() && agentFile.isEmpty())) {
      caFiles.add(section.readRequired("ca_file", SettingType.PATH));
    }
    String mode = section.readOptional("mode", MODE, "auto");
    section.reportUnknownKeys();
    return caFiles.isEmpty()
        ? PostgresTls.OFF
        : new PostgresTls(
            PostgresTls.Mode.valueOf(mode.toUpperCase(Locale.ROOT)),
            replicationAddress.host(),
            own,
            agentFile.map(file -> new PostgresTls.KeyFiles(file, file)),
            caFiles);
  }
}
