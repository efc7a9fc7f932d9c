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
 * A libpq connection string with all nodes of a cluster. A client that uses it always reaches the
 * current primary.
 *
 * @param addresses the primary first, which saves connection attempts
 */
public record ConnectionString(
    List<Address> addresses, String user, String database, String password) {

  // A lost host must not delay the attempt with the next one; two seconds is libpq's minimum.
  // With "read-write", a role with default_transaction_read_only would find no server.
  private static final String FIND_PRIMARY = " target_session_attrs=primary connect_timeout=2";
  // If the server's host is lost, keepalives end the wait for an answer, and tcp_user_timeout ends
  // a blocked send. The server's kernel answers keepalives, so a query may still take any time.
  private static final String REST =
      FIND_PRIMARY
          + TcpLimits.SHORT.toLibpqOptions().entrySet().stream()
              .map(option -> " " + option.getKey() + "=" + option.getValue())
              .collect(Collectors.joining());
  // The JDBC driver spends one connectTimeout on all hosts together, and waits for ever for a
  // frozen server. So an attempt must end, and the next one must begin with another host.
  private static final String JDBC =
      "targetServerType=primary&connectTimeout=2&hostRecheckSeconds=1&loadBalanceHosts=true"
          + "&loginTimeout=5&tcpKeepAlive=true";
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

  public ConnectionString {
    addresses = List.copyOf(addresses);
  }

  /** Returns a connection string without user, database and password. */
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
    return new ConnectionString(addresses, newUser, newDatabase, newPassword);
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
      case GO -> formatKeywords() + FIND_PRIMARY + keywords;
      case URI -> toUri() + parameters;
      case JDBC -> toJdbcUrl() + parameters;
      case SQLALCHEMY -> toSqlAlchemyUrl() + parameters;
    };
  }

  @Override
  public String toString() {
    return formatKeywords() + REST;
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
            .formatted(join(ConnectionString::expandIpv6), urlEncode(database), JDBC)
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
                REST.strip().replace(' ', '&'))
        + formatLogin();
  }

  /** SQLAlchemy splits {@code host=HOST:PORT} at any colon, and does not decode a URL's path. */
  private String toSqlAlchemyUrl() {
    return "postgresql+psycopg2:///?host=%s&port=%s"
            .formatted(escapeZones(join(Address::host)), join(Address::port))
        + (database.isEmpty() ? "" : "&dbname=" + urlEncode(database))
        + REST.replace(' ', '&')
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
