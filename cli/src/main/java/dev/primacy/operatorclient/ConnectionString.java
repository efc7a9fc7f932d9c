package dev.primacy.operatorclient;

import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.core.id.Address;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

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
  // Both limits are 10 s. Keepalives end the wait for an answer, tcp_user_timeout the sending. The
  // server's kernel answers keepalives, so a query may take any time.
  private static final String REST =
      FIND_PRIMARY
          + " keepalives_idle=4 keepalives_interval=2 keepalives_count=3 tcp_user_timeout=10000";
  // The JDBC driver spends one connectTimeout on all hosts together, and waits for ever for a
  // frozen
  // server. So an attempt must end, and the next one must begin with another host.
  private static final String JDBC =
      "targetServerType=primary&connectTimeout=2&hostRecheckSeconds=1&loadBalanceHosts=true"
          + "&loginTimeout=5&tcpKeepAlive=true";
  private static final Pattern BARE = Pattern.compile("[A-Za-z0-9_.,:%/-]+");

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

  @Override
  public String toString() {
    return "host="
        + String.join(",", addresses.stream().map(Address::host).toList())
        + " port="
        + String.join(",", addresses.stream().map(a -> Integer.toString(a.port())).toList())
        + formatKeyValue("dbname", database)
        + formatKeyValue("user", user)
        + formatKeyValue("password", password)
        + REST;
  }

  /** Returns a URL for the PostgreSQL JDBC driver. */
  public String toJdbcUrl() {
    return "jdbc:postgresql://%s/%s?%s".formatted(joinHosts(","), urlEncode(database), JDBC)
        + formatLogin();
  }

  /**
   * Returns a URI for Go's pgx. It would send libpq's keepalive options to the server, which
   * refuses them.
   */
  public String toPgxUri() {
    return toUri(FIND_PRIMARY);
  }

  /** Returns a URI for libpq. */
  public String toUri() {
    return toUri(REST);
  }

  private String toUri(String options) {
    return "postgresql://%s/%s?%s"
            .formatted(joinHosts(","), urlEncode(database), options.strip().replace(' ', '&'))
        + formatLogin();
  }

  /** Returns a URL for SQLAlchemy, which takes several hosts only as parameters. */
  public String toSqlAlchemyUrl() {
    return "postgresql+psycopg2:///%s?host=%s%s"
            .formatted(urlEncode(database), joinHosts("&host="), REST.replace(' ', '&'))
        + formatLogin();
  }

  /** Returns what to append so that a driver verifies its server. All use the same keys. */
  public static String formatTlsOptions(String caFile, boolean forUrl) {
    return forUrl
        ? "&sslmode=verify-full&sslrootcert=" + urlEncode(caFile)
        : " sslmode=verify-full" + formatKeyValue("sslrootcert", caFile);
  }

  private String joinHosts(String separator) {
    return String.join(separator, addresses.stream().map(Address::toString).toList());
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
