package dev.primacy.operatorclient;

import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.core.id.Address;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A connection string with all nodes of a cluster, or with all its poolers. A client that uses it
 * gets past a host that is lost.
 *
 * @param addresses in the order in which a client tries them
 */
public record ConnectionString(
    List<Address> addresses, Target target, String user, String database, String password) {

  // A lost host must not delay the attempt with the next one; two seconds is libpq's minimum.
  private static final String CONNECT_TIMEOUT = " connect_timeout=2";
  // If the server's host is lost, keepalives end the wait for an answer, and tcp_user_timeout ends
  // a blocked send. The server's kernel answers keepalives, so a query may still take any time.
  private static final String TCP_LIMITS =
      TcpLimits.APPLICATIONS.toLibpqOptions().entrySet().stream()
          .map(option -> " " + option.getKey() + "=" + option.getValue())
          .collect(Collectors.joining());
  // The JDBC driver spends one connectTimeout on all hosts together, and waits for ever for a
  // frozen server. So an attempt must end, and the next one must begin with another host.
  private static final String JDBC_LIMITS =
      "&connectTimeout=2&hostRecheckSeconds=1&loadBalanceHosts=true&loginTimeout=5&tcpKeepAlive=true";
  private static final Pattern BARE = Pattern.compile("[A-Za-z0-9_.,:%/-]+");

  /** The drivers, each with its own form of a connection string. */
  public enum Driver {
    LIBPQ,
    URI,
    JDBC,
    SQLALCHEMY,
    GO,
    NODE
  }

  /** Which of the addresses a driver accepts. */
  public enum Target {
    /** With "read-write", a role with default_transaction_read_only would find no server. */
    PRIMARY(" target_session_attrs=primary", "targetServerType=primary"),

    /** A standby, or the primary if no standby answers. */
    STANDBY(" target_session_attrs=prefer-standby", "targetServerType=preferSecondary"),

    /**
     * Any PgBouncer. A driver must not ask it for the primary: it repeats what its first server
     * said, even after that server's promotion. The JDBC driver's login must send no query, which a
     * paused PgBouncer would hold. By default, named statements need PgBouncer 1.24.
     */
    PGBOUNCER("", "assumeMinServerVersion=15&prepareThreshold=0");

    private final String keywords;
    private final String jdbc;

    Target(String keywords, String jdbc) {
      this.keywords = keywords;
      this.jdbc = jdbc;
    }
  }

  public ConnectionString {
    addresses = List.copyOf(addresses);
  }

  /** Makes a string that asks for the primary. */
  public ConnectionString(List<Address> addresses, String user, String database, String password) {
    this(addresses, Target.PRIMARY, user, database, password);
  }

  /** Returns a string for writers, without a login. The primary is first, which saves attempts. */
  public static ConnectionString of(Topology topology) {
    List<Address> addresses =
        topology.getNodesList().stream()
            .sorted(
                Comparator.comparing((TopologyNode node) -> node.getRole() != Role.ROLE_PRIMARY))
            .flatMap(node -> Address.parse(node.getAddress()).stream())
            .toList();
    return new ConnectionString(addresses, "", "", "");
  }

  /** Returns the same addresses with another user, database and password. */
  public ConnectionString withLogin(String newUser, String newDatabase, String newPassword) {
    return new ConnectionString(addresses, target, newUser, newDatabase, newPassword);
  }

  public ConnectionString withTarget(Target newTarget) {
    return new ConnectionString(addresses, newTarget, user, database, password);
  }

  /**
   * Returns the form that a driver reads.
   *
   * @param caFile the CAs with which the driver verifies its server; empty for no verification
   */
  public String format(Driver driver, String caFile) {
    String keywords =
        caFile.isEmpty() ? "" : " sslmode=verify-full" + formatKeyValue("sslrootcert", caFile);
    String parameters =
        caFile.isEmpty() ? "" : "&sslmode=verify-full&sslrootcert=" + urlEncode(caFile);
    return switch (driver) {
      case LIBPQ, NODE -> toString() + keywords;
      // pgx would send libpq's keepalive options to the server, which refuses them. Go cannot
      // parse a URI that mixes IPv6 addresses with other hosts.
      case GO -> formatKeywords() + target.keywords + CONNECT_TIMEOUT + keywords;
      case URI -> toUri() + parameters;
      case JDBC -> toJdbcUrl() + parameters;
      case SQLALCHEMY -> toSqlAlchemyUrl() + parameters;
    };
  }

  @Override
  public String toString() {
    return formatKeywords() + formatOptions();
  }

  private String formatOptions() {
    return target.keywords + CONNECT_TIMEOUT + TCP_LIMITS;
  }

  private String formatKeywords() {
    return "host=%s port=%s".formatted(join(Address::host), join(Address::port))
        + formatKeyValue("dbname", database)
        + formatKeyValue("user", user)
        + formatKeyValue("password", password);
  }

  /** Returns a URL for the PostgreSQL JDBC driver. */
  public String toJdbcUrl() {
    return "jdbc:postgresql://%s/%s?%s"
            .formatted(
                join(ConnectionString::expandIpv6), urlEncode(database), target.jdbc + JDBC_LIMITS)
        + formatLogin();
  }

  /** The JDBC driver compares the host with a certificate's addresses as text, in Java's form. */
  private static Address expandIpv6(Address address) {
    if (!address.host().contains(":") || address.host().contains("%")) {
      return address;
    }
    try {
      return new Address(InetAddress.ofLiteral(address.host()).getHostAddress(), address.port());
    } catch (IllegalArgumentException _) {
      return address; // the driver reports the invalid address
    }
  }

  /** Returns a URI for libpq. */
  public String toUri() {
    return "postgresql://%s/%s?%s"
            .formatted(
                escapeZones(join(Address::toString)),
                urlEncode(database),
                formatOptions().strip().replace(' ', '&'))
        + formatLogin();
  }

  /** SQLAlchemy splits {@code host=HOST:PORT} at any colon, and does not decode a URL's path. */
  private String toSqlAlchemyUrl() {
    return "postgresql+psycopg2:///?host=%s&port=%s"
            .formatted(escapeZones(join(Address::host)), join(Address::port))
        + (database.isEmpty() ? "" : "&dbname=" + urlEncode(database))
        + formatOptions().replace(' ', '&')
        + formatLogin();
  }

  private String join(Function<Address, ?> part) {
    return String.join(",", addresses.stream().map(a -> part.apply(a).toString()).toList());
  }

  /** A percent sign begins the zone of an IPv6 address, as in {@code fe80::1%eth0}. */
  private static String escapeZones(String hosts) {
    return hosts.replace("%", "%25");
  }

  private String formatLogin() {
    return (user.isEmpty() ? "" : "&user=" + urlEncode(user))
        + (password.isEmpty() ? "" : "&password=" + urlEncode(password));
  }

  private static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static String formatKeyValue(String key, String value) {
    if (value.isEmpty()) {
      return "";
    }
    String quoted = "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'";
    return " " + key + "=" + (BARE.matcher(value).matches() ? value : quoted);
  }
}
