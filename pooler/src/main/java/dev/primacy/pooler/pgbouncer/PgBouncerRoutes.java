package dev.primacy.pooler.pgbouncer;

import static dev.primacy.pooler.pgbouncer.PgBouncerDatabase.WILDCARD;

import dev.primacy.core.id.Address;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows which of PgBouncer's databases belong to the cluster, and decides where they lead. */
final class PgBouncerRoutes {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerRoutes.class);

  private final PgBouncerAdmin admin;
  private final PgBouncerDatabasesFile file;

  // The database names from the last valid file. A later mistake in the file must not keep clients
  // paused.
  private List<String> names;

  private Optional<PgBouncerConfiguration> configuration = Optional.empty();
  private List<Address> nodes = List.of();

  // The target of the wildcard line (*) since the last reload. The console does not show that line.
  private Optional<Address> wildcardTarget = Optional.empty();

  // The console does not show a line's guard against standbys either.
  private boolean isReloadDue;

  /**
   * @throws IOException if the file cannot be used
   */
  PgBouncerRoutes(PgBouncerAdmin admin, Path databases) throws IOException {
    this.admin = admin;
    file = new PgBouncerDatabasesFile(databases);
    names = file.readDatabaseNames();
    if (names.isEmpty()) {
      throw new IOException(
          databases + " names no database; add a line such as: shop = dbname=shop");
    }
  }

  PgBouncerDatabasesFile file() {
    return file;
  }

  Optional<PgBouncerConfiguration> configuration() {
    return configuration;
  }

  List<String> names() {
    return names;
  }

  List<Address> nodes() {
    return nodes;
  }

  /** Whether the adapter's file has a line of its own for this database. */
  boolean hasLineFor(String name) {
    return names.contains(name);
  }

  /** Reads PgBouncer's files again, which tell what the wildcard line stands for. */
  void refresh(List<Address> newNodes) throws IOException {
    nodes = newNodes;
    boolean isNewSession = !admin.isConnected();
    String main = admin.readMainFile();
    configuration = PgBouncerConfiguration.read(main);
    if (configuration.isEmpty() && isNewSession) {
      LOGGER.warn(
          "cannot check whether {} includes {}, because a path is relative or a file is"
              + " unreadable; check it yourself",
          main,
          file.file());
    }
  }

  /** Returns the databases that the adapter controls. */
  List<PgBouncerDatabase> listDatabases() throws IOException {
    boolean ownsWildcard =
        configuration.isPresent() && configuration.get().takesFrom(file.file(), WILDCARD);
    return admin.listDatabases().stream()
        .filter(database ->
            names.contains(database.name()) || (ownsWildcard && isBehindWildcard(database)))
        .toList();
  }

  /**
   * Whether the database belongs to the wildcard line. Its address is checked too, to leave alone
   * another cluster's database whose line was removed without a reload.
   */
  private boolean isBehindWildcard(PgBouncerDatabase database) {
    return database.isControllable()
        && !configuration.orElseThrow().hasDatabase(database.name())
        && Stream.concat(nodes.stream(), wildcardTarget.stream()).anyMatch(database::pointsTo);
  }

  /** Whether PgBouncer has loaded all databases of the file, with this address. */
  boolean leadsTo(Address primary) throws IOException {
    return (!names.contains(WILDCARD)
            || (wildcardTarget.equals(Optional.of(primary)) && file.pointsTo(primary)))
        && showsAllAt(primary);
  }

  private boolean showsAllAt(Address primary) throws IOException {
    List<PgBouncerDatabase> databases = listDatabases();
    List<String> loaded = databases.stream().map(PgBouncerDatabase::name).toList();
    return databases.stream().allMatch(database -> database.pointsTo(primary))
        && names.stream().allMatch(name -> name.equals(WILDCARD) || loaded.contains(name));
  }

  /** Makes new server connections lead to the primary. */
  void leadTo(Address primary) throws IOException {
    // Somebody may have replaced the file since the last reload.
    isReloadDue |= !leadsTo(primary);
    isReloadDue |= file.pointTo(primary);
    if (isReloadDue) {
      reload();
      if (!showsAllAt(primary)) {
        // This check may throw an exception with the exact reason.
        requireInclude();
        throw new IOException(
            "PgBouncer does not load the file; see its log, and write below [databases]: %include "
                + file.file());
      }
      wildcardTarget = names.contains(WILDCARD) ? Optional.of(primary) : Optional.empty();
    }
  }

  /** Lets clients reach a standby, which tells them that another site takes the writes. */
  void admitStandby() throws IOException {
    isReloadDue |= file.admitStandby();
    if (isReloadDue) {
      reload();
    }
  }

  void reload() throws IOException {
    names = file.readDatabaseNames();
    try {
      admin.run("RELOAD");
    } catch (PgBouncerConsole.CommandRefused e) {
      // From 1.25 on, a broken TLS file gives an error, although the databases were loaded.
      LOGGER.warn("PgBouncer has not loaded all of its files. {}", e.getMessage());
    }
    isReloadDue = false;
  }

  /** Checks that the file is valid, and that PgBouncer takes the databases from it. */
  void requireInclude() throws IOException {
    names = file.readDatabaseNames();
    if (configuration.isPresent()) {
      configuration.get().requireFrom(file.file(), names);
    } else if (names.contains(WILDCARD)) {
      throw new IOException(
          "cannot tell which databases the wildcard entry * stands for; give %s and its includes absolute paths, and let this user read them"
              .formatted(admin.readMainFile()));
    }
  }
}
