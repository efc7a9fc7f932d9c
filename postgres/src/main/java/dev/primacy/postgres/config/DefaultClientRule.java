package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Decides whether the default rule of {@code pg_hba.conf} requires TLS. It does only in a cluster
 * that was created with certificates: any other may have applications without TLS.
 *
 * <p>A marker file in the data directory says so. Each copy of the data takes it along, so a new
 * node, a rebuilt one and a second site admit the same clients as the primary.
 */
public final class DefaultClientRule {

  private static final String PLAIN = LocalServerSettings.DEFAULT_HBA.getFirst();
  private static final String TLS_ONLY = PLAIN.replaceFirst("host", "hostssl");

  private DefaultClientRule() {}

  /** Whether this line of {@code pg_hba.conf} is the default rule, in either form. */
  public static boolean matches(String line) {
    return line.equals(PLAIN) || line.equals(TLS_ONLY);
  }

  /** Records the choice in the data directory of a new cluster. */
  public static void chooseForNewCluster(LocalServerSettings config, Path data) throws IOException {
    if (hasCertificate(config.tls())) {
      DurableFiles.write(AgentFile.CLIENTS_NEED_TLS.pathIn(data), "");
    }
  }

  /** Returns the configured rules, with the default rule in the form that these data need. */
  static List<String> listRules(LocalServerSettings config, Path data) {
    boolean needsTls =
        hasCertificate(config.tls()) && Files.exists(AgentFile.CLIENTS_NEED_TLS.pathIn(data));
    return replaceDefault(config, List.of(needsTls ? TLS_ONLY : PLAIN));
  }

  /**
   * The same for adopted data. They get no default rule, but keep one that is present, as after a
   * major upgrade.
   */
  static List<String> listRulesForAdoptedData(LocalServerSettings config, List<String> present) {
    return replaceDefault(
        config, present.stream().filter(DefaultClientRule::matches).limit(1).toList());
  }

  private static List<String> replaceDefault(LocalServerSettings config, List<String> replacement) {
    return config.hba().stream()
        .flatMap(rule -> (rule.equals(PLAIN) ? replacement : List.of(rule)).stream())
        .toList();
  }

  private static boolean hasCertificate(PostgresTls tls) {
    return tls.mode() != PostgresTls.Mode.OFF && tls.own().or(tls::agent).isPresent();
  }
}
