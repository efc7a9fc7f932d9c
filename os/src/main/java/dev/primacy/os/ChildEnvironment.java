package dev.primacy.os;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Decides which of this process's environment variables a child program gets. */
public final class ChildEnvironment {

  // The launcher moves the host's language and Java options there, out of the way of this JVM.
  private static final String SAVED = "PRIMACY_HOST_";
  // With these variables, PostgreSQL would report that the agent's unit is ready, or that it stops.
  private static final Pattern OF_SYSTEMD = Pattern.compile("WATCHDOG_.*|NOTIFY_SOCKET");
  // These are the defaults of libpq that matter to a WAL receiver, and that Primacy's
  // primary_conninfo does not override, as it does PGHOST, PGPORT, PGPASSFILE or PGSSLMODE.
  private static final Pattern CHANGES_REPLICATION =
      Pattern.compile(
          "PG(HOSTADDR|PASSWORD|SERVICE|OPTIONS|TARGETSESSIONATTRS|REQUIREAUTH"
              + "|SSL(CRL|CRLDIR|CERTMODE|NEGOTIATION)|(SSL)?M(IN|AX)PROTOCOLVERSION)");

  private ChildEnvironment() {}

  /** Whether the server never gets this variable, because it could redirect or stop replication. */
  public static boolean changesReplication(String name) {
    return CHANGES_REPLICATION.matcher(name).matches();
  }

  /** With the caller's {@code PGHOST} or {@code PGDATA}, a program would use another server. */
  static void prepareForProgram(Map<String, String> variables) {
    restoreHostVariables(variables);
    variables.keySet().removeIf(name -> name.startsWith("PG") && !name.startsWith("PGBACKREST_"));
  }

  /**
   * Changes the variables into those for a server on these data, or for an operator's command that
   * works on them. Primacy's own variables may hold secrets, such as an LDAP password in a rule.
   */
  public static void prepareForData(Map<String, String> variables, Path data) {
    restoreHostVariables(variables);
    variables.keySet().removeIf(name -> name.startsWith("PRIMACY_") || changesReplication(name));
    variables.put("PGDATA", data.toString());
  }

  private static void restoreHostVariables(Map<String, String> variables) {
    for (String name : List.of("LANGUAGE", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS")) {
      String saved = variables.remove(SAVED + name);
      if (saved != null) {
        variables.compute(name, (_, _) -> saved.isEmpty() ? null : saved);
      }
    }
    variables.keySet().removeIf(OF_SYSTEMD.asMatchPredicate());
  }
}
