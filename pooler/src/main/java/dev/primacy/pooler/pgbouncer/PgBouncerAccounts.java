package dev.primacy.pooler.pgbouncer;

import static dev.primacy.pooler.pgbouncer.PgBouncerDatabase.WILDCARD;

import dev.primacy.pooler.pgbouncer.PgBouncerLogins.Login;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;

/**
 * Tells as which roles PgBouncer logs in to one cluster, and where it has their passwords.
 *
 * @param settings the values of {@code SHOW CONFIG}
 * @param databases all rows of {@code SHOW DATABASES}
 * @param pools the rows of {@code SHOW POOLS} that belong to the cluster
 */
record PgBouncerAccounts(
    Map<String, String> settings,
    Collection<Map<String, String>> databases,
    Collection<Map<String, String>> pools,
    Path databasesFile) {

  /**
   * What PgBouncer keeps one password and one key for.
   *
   * @param database empty for a role of the auth_file, which is the same in all databases
   */
  record Account(String role, Optional<String> database) {
    boolean covers(Login login) {
      return role.equals(login.role()) && database.map(login.database()::equals).orElse(true);
    }
  }

  /**
   * An account with its busiest pool.
   *
   * @param secret empty if it is unknown, as with auth_query
   * @param place the file that has the secret
   */
  record Use(
      Account account,
      Optional<String> secret,
      String place,
      String database,
      String serverDatabase,
      int clients,
      int servers) {
    boolean isOpen() {
      return clients + servers > 0;
    }

    /** Omits the secret. */
    @Override
    public String toString() {
      return account.toString();
    }
  }

  String getSetting(String key) {
    return settings.getOrDefault(key, "");
  }

  List<Use> listUses(AuthFile file) throws IOException {
    Map<String, Map<String, String>> byName = new HashMap<>();
    databases.forEach(row -> byName.put(row.getOrDefault("name", ""), row));
    Map<String, String> lines = readLines();
    Map<Account, Use> uses = new LinkedHashMap<>();
    var busier =
        BinaryOperator.maxBy(Comparator.comparingInt(Use::clients).thenComparingInt(Use::servers));
    for (Map<String, String> pool : pools) {
      Optional.ofNullable(byName.get(pool.get("database")))
          .map(database -> buildUse(pool, database, lines, file))
          // An empty password is for a server that asks for none.
          .filter(use -> use.secret().map(text -> !text.isEmpty()).orElse(use.clients() > 0))
          .ifPresent(use -> uses.merge(use.account(), use, busier));
    }
    return List.copyOf(uses.values());
  }

  private Use buildUse(
      Map<String, String> pool,
      Map<String, String> database,
      Map<String, String> lines,
      AuthFile file) {
    String role = pool.getOrDefault("user", "");
    String name = pool.getOrDefault("database", "");
    Optional<String> inLine =
        Optional.ofNullable(lines.getOrDefault(name, lines.get(WILDCARD)))
            .filter(_ -> role.equals(database.get("force_user")))
            .flatMap(PgBouncerAccounts::findPassword);
    Optional<String> inFile = file.findSecret(role).filter(_ -> inLine.isEmpty());
    return new Use(
        new Account(role, Optional.of(name).filter(_ -> inFile.isEmpty())),
        inLine.or(() -> inFile),
        inLine.isPresent() ? databasesFile.toString() : getSetting("auth_file"),
        name,
        database.getOrDefault("database", name),
        PgBouncerInspector.sum(List.of(pool), "cl_active", "cl_waiting"),
        PgBouncerInspector.sum(List.of(pool), "sv_active", "sv_idle", "sv_used", "sv_tested"));
  }

  /** The parser drops quotes within a value, so such a password is not compared. */
  private static Optional<String> findPassword(String line) {
    return Optional.ofNullable(PgBouncerDatabasesFile.parseSettings(line).get("password"))
        .map(password -> line.contains("''") ? "" : password);
  }

  private Map<String, String> readLines() throws IOException {
    Map<String, String> lines = new HashMap<>();
    for (String line : Files.readAllLines(databasesFile)) {
      String[] parts = line.split("=", 2);
      lines.put(parts[0].strip(), parts[parts.length - 1]);
    }
    return lines;
  }
}
