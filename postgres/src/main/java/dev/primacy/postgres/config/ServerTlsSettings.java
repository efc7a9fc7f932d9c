package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_EFFECT;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.session.PrimacyDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Decides which certificate PostgreSQL presents: that of {@code agent.postgres.tls}, or else one
 * that the operator has set with PostgreSQL's own parameters, or else the agent's.
 */
public final class ServerTlsSettings {
  private static final String ON = "(?i)on|1|[ty].*";
  private static final String CERTIFICATE = "ssl_cert_file";
  private static final String KEY = "ssl_key_file";

  private final LocalServerSettings config;
  private final ConfigurationFiles files;

  private final boolean staysAsFound;

  private ServerTlsSettings(
      LocalServerSettings config, ConfigurationFiles files, boolean staysAsFound) {
    this.config = config;
    this.files = files;
    this.staysAsFound = staysAsFound;
  }

  /** Reads the server's configuration files; empty if Primacy leaves TLS alone. */
  public static Optional<ServerTlsSettings> of(LocalServerSettings config) {
    return of(
        config,
        () -> new ConfigurationFiles(config, config.dataDir()),
        AdoptionMarkerFile.read(config.dataDir()));
  }

  static Optional<ServerTlsSettings> of(
      LocalServerSettings config,
      Supplier<ConfigurationFiles> files,
      Optional<AdoptionMarkerFile> adoption) {
    boolean staysAsFound =
        config.tls().own().isEmpty()
            && adoption
                .filter(marker -> !marker.has(AdoptionMarkerFile.Fact.AGENT_CERTIFICATE))
                .isPresent();
    return config.tls().mode() == PostgresTls.Mode.OFF
        ? Optional.empty()
        : Optional.of(new ServerTlsSettings(config, files.get(), staysAsFound));
  }

  /** Returns the files of which PostgreSQL gets a copy; empty if its parameters name others. */
  public Optional<PostgresTls.KeyFiles> findSourceFiles() {
    // A first copy is made even if the operator's parameters name a certificate, so that the
    // operator can later remove those parameters.
    return isSetByParameters() && Files.exists(config.tlsDirectory().certificateFile())
        ? Optional.empty()
        : config.tls().own().or(config.tls()::agent);
  }

  /** Returns the file with the certificate that PostgreSQL presents, itself or as a copy. */
  public Path certificateFile() {
    return isSetByParameters()
        ? findFileOfParameter(CERTIFICATE).orElse(config.dataDir().resolve("server.crt"))
        : findSourceFiles()
            .map(PostgresTls.KeyFiles::certFile)
            .orElse(config.tlsDirectory().certificateFile());
  }

  /** Returns the files with the trusted CAs. */
  public List<Path> listCaFiles() {
    List<Path> all = new ArrayList<>(config.tls().caFiles());
    if (isSetByParameters()) {
      findFileOfParameter("ssl_ca_file").ifPresent(all::add);
    }
    return all;
  }

  /** Applications may verify such a certificate, so Primacy does not replace it. */
  private boolean isSetByParameters() {
    Optional<Boolean> isOn = isOn();
    // Debian writes a self-signed certificate into every new postgresql.conf.
    return config.tls().own().isEmpty()
        && findFileOfParameter(CERTIFICATE)
            .map(file ->
                (!file.endsWith("ssl-cert-snakeoil.pem")
                        || (staysAsFound && Files.isReadable(file)))
                    && isOn.orElse(Files.isReadable(file)))
            .orElseGet(
                () -> isOn.orElse(false) && Files.exists(config.dataDir().resolve("server.crt")));
  }

  private Optional<Boolean> isOn() {
    return files.findOperatorValue("ssl").map(v -> v.matches(ON));
  }

  private Optional<Path> findFileOfParameter(String parameter) {
    return files
        .findOperatorValue(parameter)
        .flatMap(name -> ConfigurationFiles.resolve(config.dataDir(), name).findFirst());
  }

  public Map<String, String> buildSettings() {
    if (staysAsFound && !isOn().orElse(false)) {
      // TLS stays off on adopted data. With TLS, other pg_hba.conf rules would apply to most
      // clients.
      return Map.of();
    }
    if (isSetByParameters()) {
      return Map.of("ssl", "on");
    }
    Path copy = config.tlsDirectory().certificateFile();
    return findSourceFiles().isPresent() && Files.exists(copy)
        ? Map.of("ssl", "on", CERTIFICATE, copy.toString(), KEY, copy.toString())
        : Map.of();
  }

  /** Finds the configured parameters that {@link #buildSettings} replaces. */
  public List<ServerFinding> findOverriddenParameters() {
    Map<String, String> own = buildSettings();
    return config.parameters().entrySet().stream()
        .filter(p -> !own.getOrDefault(p.getKey(), p.getValue()).equals(p.getValue()))
        .filter(p -> !p.getValue().matches(ON))
        .map(p ->
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_NO_EFFECT)
                .setWarning(true)
                .setName(p.getKey())
                .setCause(
                    "parameters.%s has no effect, because Primacy sets it to %s"
                        .formatted(p.getKey(), own.get(p.getKey())))
                .setRemedy("remove the parameter, or change agent.postgres.tls")
                .build())
        .toList();
  }

  /** Returns a comment that changes with the certificate, so that a renewal causes a reload. */
  String formatRenewalComment() {
    List<Path> used =
        !isSetByParameters()
            ? List.of(config.tlsDirectory().certificateFile())
            : List.of(
                certificateFile(),
                findFileOfParameter(KEY).orElse(config.dataDir().resolve("server.key")));
    return "# The certificate's files were changed at %s.\n"
        .formatted(
            used.stream().map(file -> Instant.ofEpochMilli(file.toFile().lastModified())).toList());
  }

  /** Returns the client rules of the replication role. */
  static List<String> buildClientRules(LocalServerSettings config) throws IOException {
    boolean required = config.tlsDirectory().isRequired();
    boolean encrypted = required || config.tlsDirectory().isEncrypted();
    List<String> rules = new ArrayList<>();
    List<String> databases = new ArrayList<>(List.of("replication", PrimacyDatabase.NAME));
    if (config.source().isConfigured()) {
      databases.add(PrimacyDatabase.SUBSTITUTE);
    }
    for (String database : databases) {
      rules.add(
          "%s %s \"%s\" all scram-sha-256"
              .formatted(encrypted ? "hostssl" : "host", database, config.replication().user()));
    }
    if (required) {
      rules.add(buildPlaintextRejectRule(config));
    } else if (encrypted) {
      // This rule names the databases in reverse order. The usual order would tell an agent without
      // a state directory that it has to verify servers.
      rules.add(buildPlaintextRejectRule(config).replace("all,replication", "replication,all"));
    }
    return rules;
  }

  /** Returns the rule without which a later, general one would admit the role in clear text. */
  public static String buildPlaintextRejectRule(LocalServerSettings config) {
    return "hostnossl all,replication \"%s\" all reject".formatted(config.replication().user());
  }
}
