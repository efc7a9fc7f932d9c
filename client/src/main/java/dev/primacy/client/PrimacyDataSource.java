package dev.primacy.client;

import dev.primacy.api.KeepaliveSocketFactory;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A JDBC data source that asks Primacy's managers where to connect (docs/guides/applications.md).
 * It is no pool; put one such as HikariCP in front of it.
 *
 * <p>It has all properties of the PostgreSQL driver, but ignores {@code serverNames} and {@code
 * portNumbers}. {@code targetServerType} is {@code primary} (the default), {@code secondary} or
 * {@code preferSecondary}. {@code loginTimeout} limits the wait for such a server, and is 30 s if
 * not set. Set all properties before the first connection.
 */
public final class PrimacyDataSource extends PGSimpleDataSource implements AutoCloseable {
  private static final System.Logger LOGGER = System.getLogger(PrimacyDataSource.class.getName());
  private static final int DEFAULT_WAIT_SECONDS = 30;
  private static final int CANCEL_TIMEOUT_SECONDS = 2;

  private String managers = "";
  private String cluster = "";
  private String certificates = "";
  private long maxLagBytes = -1;
  private boolean trackCommits = true;
  private transient @Nullable ClusterConnections connections;
  private boolean closed;

  /**
   * Creates a data source for the primary. It needs {@link #setManagers} and {@link #setCluster}.
   */
  public PrimacyDataSource() {
    setTargetServerType("primary");
    setTcpKeepAlive(true);
    // After a query timeout, a thread waits this long for a lost host to take the cancel request,
    // even if its connection has been cut. The driver's default is 10 s.
    setCancelSignalTimeout(CANCEL_TIMEOUT_SECONDS);
    if (isVisibleToDriver(KeepaliveSocketFactory.class)) {
      setSocketFactory(KeepaliveSocketFactory.class.getName());
    }
  }

  /** An application server may load the driver apart from the application. */
  private static boolean isVisibleToDriver(Class<?> type) {
    return Objects.equals(type.getClassLoader(), PGSimpleDataSource.class.getClassLoader());
  }

  /** Sets {@code host:port} of each manager, separated by commas. */
  public void setManagers(String managers) {
    this.managers = managers;
  }

  /** Sets the name of the cluster. */
  public void setCluster(String cluster) {
    this.cluster = cluster;
  }

  /**
   * Sets the directory with {@code roots.pem} and one {@code client-NAME.pem}, for managers with
   * TLS.
   */
  public void setCertificates(String directory) {
    this.certificates = directory;
  }

  /**
   * Sets how many bytes of WAL a standby may still have to replay. The default, -1, is no limit.
   */
  public void setMaxLagBytes(long maxLagBytes) {
    this.maxLagBytes = maxLagBytes;
  }

  /**
   * Sets whether an {@link UnansweredCommitException} can tell the outcome. That costs one more
   * query for each commit, and is on by default.
   */
  public void setTrackCommits(boolean trackCommits) {
    this.trackCommits = trackCommits;
  }

  /**
   * Connects to the wanted kind of server. While there is none, such as during a change of primary,
   * it waits.
   *
   * @throws SQLException with state 08001 if there was none in time, 22023 if a property is wrong,
   *     or as the server refused the login
   */
  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    ServerChoice choice = ServerChoice.of(String.valueOf(getTargetServerType()), maxLagBytes);
    Properties login = buildLoginProperties(user, password);
    ClusterConnections all = ensureStarted();
    int seconds = getLoginTimeout() > 0 ? getLoginTimeout() : DEFAULT_WAIT_SECONDS;
    RoutedConnection connection = all.open(choice, login, Duration.ofSeconds(seconds));
    return new ConnectionProxy(connection, all, trackCommits && connection.isToPrimary()).create();
  }

  private Properties buildLoginProperties(@Nullable String user, @Nullable String password)
      throws SQLException {
    Properties login = new Properties();
    for (PGProperty property : PGProperty.values()) {
      String value = getProperty(property);
      if (value != null && !value.equals(property.getDefaultValue())) {
        property.set(login, value);
      }
    }
    login.remove(PGProperty.PG_HOST.getName());
    login.remove(PGProperty.PG_PORT.getName());
    login.remove(PGProperty.LOGIN_TIMEOUT.getName());
    PGProperty.PG_DBNAME.set(login, getDatabaseName());
    PGProperty.USER.set(login, user);
    PGProperty.PASSWORD.set(login, password);
    // A warning is the only sign of a cancelled wait for the standbys. This is PostgreSQL's
    // default.
    return ClusterConnections.addOptions(login, "-c client_min_messages=notice");
  }

  private synchronized ClusterConnections ensureStarted() throws SQLException {
    if (closed) {
      throw new SQLException("the data source is closed", "08003");
    }
    if (connections == null) {
      connections =
          new ClusterConnections(buildClient(), cluster, ClusterConnections.IDLE_CHECK_INTERVAL);
    }
    return connections;
  }

  private TopologyClient buildClient() throws SQLException {
    if (managers.isBlank() || cluster.isBlank()) {
      throw new SQLException(
          "set the properties managers and cluster of the PrimacyDataSource", "22023");
    }
    try {
      TopologyClient.Builder client =
          TopologyClient.at(managers.strip().split(" *, *", -1)).cluster(cluster).twoManagers();
      if (!certificates.isEmpty()) {
        client.tls(
            TlsFiles.open(
                Path.of(certificates),
                CertificateRole.CLIENT,
                warning -> LOGGER.log(System.Logger.Level.WARNING, warning)));
      }
      return client.build();
    } catch (IOException e) {
      throw new SQLException(
          "cannot use the directory in the property certificates: " + e, "22023", e);
    } catch (IllegalArgumentException e) {
      throw new SQLException("the property managers is wrong: " + e.getMessage(), "22023", e);
    }
  }

  /**
   * Stops listening to the managers, and cuts all connections that are still open. Without this
   * call, the data source stops listening within 15 s after its last connection was closed.
   */
  @Override
  public synchronized void close() {
    closed = true;
    if (connections != null) {
      connections.close();
    }
  }
}
