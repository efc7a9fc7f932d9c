package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_RULE;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.config.SettingsByRole;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps Primacy's part of a running server's {@code pg_hba.conf} up to date. The server checks new
 * rules before they stay: with an unreadable rule in this file it would not start again.
 */
public final class ClientRulesFile {

  private static final String BEGIN =
      "# BEGIN: Primacy writes these rules from the cluster's configuration and this host's file";
  private static final String END =
      "# END: Primacy keeps the lines below this mark, and above the first one";

  private static final String ERRORS =
      "select line_number, error from pg_hba_file_rules where error is not null order by 1";

  private String refused = "";
  private List<ServerFinding> errors = List.of();

  /** Updates the file. Returns whether the server has to load it. */
  public boolean refresh(SuperuserSession session, LocalServerSettings config)
      throws SQLException, IOException {
    if (!config.hasClusterConfiguration()) {
      return false;
    }
    Path file = config.hbaFile();
    String before = DurableFiles.read(file).orElse("");
    String wanted = buildFile(config, before);
    // A reload may make a refused rule valid: hostssl needs ssl = on.
    String attempt =
        session.queryOne("select pg_conf_load_time()::text", row -> row.getString(1)) + wanted;
    if (attempt.equals(refused)) {
      return false;
    }
    refused = "";
    boolean changed = DurableFiles.writeKeepingAttributes(file, wanted);
    try {
      errors = findErrors(session, wanted);
    } catch (SQLException e) {
      DurableFiles.writeKeepingAttributes(
          file, before); // unchecked rules must not stay: the next start might fail
      throw e;
    }
    if (changed && !errors.isEmpty()) {
      refused = attempt;
      DurableFiles.writeKeepingAttributes(file, before);
    }
    return changed && errors.isEmpty();
  }

  /** Returns what {@code pg_hba.conf} should hold, if it holds this now. */
  static String buildFile(LocalServerSettings config, String present) throws IOException {
    return insertOwnRules(
        new HostOwnedFiles(config).buildClientRules(),
        config.cluster().postgres().byRole().listRules(),
        present);
  }

  /**
   * Writes the rules and user maps of the server's role, without a session. Only the cluster's
   * rules change, because no trial start may have checked those of this host.
   */
  public static void writeLinesOfRole(LocalServerSettings config) throws IOException {
    SettingsByRole byRole = config.cluster().postgres().byRole();
    if (!byRole.listRules().isEmpty()) {
      List<String> lines =
          new ArrayList<>(DurableFiles.read(config.hbaFile()).orElse("").lines().toList());
      int mark = lines.indexOf(LocalServerSettings.ROLE_MARK);
      int end = lines.indexOf(END);
      if (mark >= 0 && mark < end) {
        List<String> own = new HostOwnedFiles(config).buildClientRules();
        lines.subList(mark, end).clear();
        lines.addAll(mark, own.subList(own.indexOf(LocalServerSettings.ROLE_MARK), own.size()));
        DurableFiles.writeKeepingAttributes(config.hbaFile(), String.join("\n", lines) + "\n");
      }
    }
    if (!byRole.listUserMaps().isEmpty()) {
      String name =
          ConfigurationFiles.readEffectiveValues(config)
              .getOrDefault("ident_file", "pg_ident.conf");
      writeUserMaps(config.dataDir().resolve(name), config);
    }
  }

  /**
   * Returns a condition on {@code pg_hba_file_rules} that leaves out the rules of the server's
   * role.
   */
  public static String excludeRulesOfRole(LocalServerSettings config) {
    List<String> lines =
        new ConfigurationFiles(config, config.dataDir()).readLines(config.hbaFile());
    int mark = lines.indexOf(LocalServerSettings.ROLE_MARK);
    return mark < 0
        ? "true"
        : "line_number not between %d and %d".formatted(mark + 1, lines.indexOf(END));
  }

  /** Returns a rule for status and history. Its options may hold a password. */
  public static String stripOptions(String rule) {
    return rule.replaceFirst("\\s(\\S+=|#).*", " ...");
  }

  private static List<ServerFinding> findErrors(SuperuserSession session, String text)
      throws SQLException {
    List<String> lines = text.lines().toList();
    return session.query(
        ERRORS,
        row ->
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_UNREADABLE_RULE)
                .setOther(
                    stripOptions(lines.get(Math.clamp(row.getInt(1) - 1, 0, lines.size() - 1))))
                .setCause(row.getString(2))
                .build());
  }

  /**
   * Updates Primacy's part of {@code pg_ident.conf}. A server starts even with a bad line there.
   * Returns whether the server has to load the file.
   */
  public static boolean refreshUserMaps(SuperuserSession session, LocalServerSettings config)
      throws SQLException, IOException {
    Path file = Path.of(session.<String>queryOne("show ident_file", row -> row.getString(1)));
    return writeUserMaps(file, config);
  }

  private static boolean writeUserMaps(Path file, LocalServerSettings config) throws IOException {
    String before = DurableFiles.read(file).orElse("");
    List<String> ofRoles = config.cluster().postgres().byRole().listUserMaps();
    return config.hasClusterConfiguration()
        && (!config.ident().isEmpty() || !ofRoles.isEmpty() || before.contains(BEGIN))
        && DurableFiles.writeKeepingAttributes(
            file, insertOwnRules(config.ident(), ofRoles, before));
  }

  /** Returns the rules that the server cannot read. */
  public List<ServerFinding> errors() {
    return errors;
  }

  /**
   * Returns the file's content with Primacy's {@code own} rules between two marks. All other lines
   * belong to the people who added them, and stay as they are.
   *
   * @param ofRoles the lines of any role. An operator's copy of one stays, and so holds in both
   *     roles
   */
  static String insertOwnRules(List<String> own, List<String> ofRoles, String present) {
    List<String> lines = present.lines().toList();
    int begin = lines.indexOf(BEGIN);
    int end = lines.indexOf(END);
    List<String> result = new ArrayList<>();
    if (begin >= 0 && begin < end) {
      result.addAll(lines.subList(0, begin));
      addOwn(own, result);
      result.addAll(lines.subList(end + 1, lines.size()));
    } else {
      addOwn(own, result);
      boolean isPatronis = HostOwnedFiles.isWrittenByPatroni(present);
      List<String> added = List.copyOf(result);
      lines.stream()
          .filter(line -> ofRoles.contains(line) ? !isPatronis : !added.contains(line))
          .forEach(result::add);
    }
    return String.join("\n", result) + "\n";
  }

  private static void addOwn(List<String> own, List<String> lines) {
    lines.add(BEGIN);
    lines.addAll(own);
    lines.add(END);
  }
}
