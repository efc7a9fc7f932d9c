package dev.primacy.pooler.haproxy;

import dev.primacy.api.TcpLimits;
import dev.primacy.core.id.Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What HAProxy's files say, and its runtime API does not show. */
final class HaProxyConfiguration {

  static final String HOLD_ACTION = "lua.primacy-hold";

  private static final String PLAYBOOK_HEADER = "# Written by Ansible for Primacy";

  private static final Set<String> PROXIES = Set.of("listen", "frontend", "backend");
  private static final Pattern OTHER_SECTION =
      Pattern.compile(
          "global|resolvers|peers|userlist|mailers|program|ring|cache|http-errors|log-forward|fcgi-app|crt-store");
  private static final Pattern BOUND = Pattern.compile("(?:\\w+@)?\\[?([\\w.:*-]*)]?:([0-9]+)");

  // The words of each line, by the section's name. The lines of its defaults come first.
  private final Map<String, List<List<String>>> sections = new TreeMap<>();

  private final boolean isFromPlaybook;

  HaProxyConfiguration(String text) {
    isFromPlaybook = text.startsWith(PLAYBOOK_HEADER);
    Map<String, List<List<String>>> namedDefaults = new HashMap<>();
    List<List<String>> defaults = List.of();
    List<List<String>> section = new ArrayList<>();
    for (String line : text.lines().toList()) {
      List<String> words =
          List.of(
              line.replaceFirst("(?<!\\\\)#.*", "")
                  .replaceAll("[\"']", "")
                  .strip()
                  .split("\\s+", -1));
      String keyword = words.getFirst();
      String name = words.size() > 1 ? words.get(1) : "";
      Optional<List<List<String>>> parent =
          words.contains("from")
              ? Optional.ofNullable(namedDefaults.get(words.getLast()))
              : Optional.empty();
      if (keyword.equals("defaults")) {
        section = new ArrayList<>(parent.orElse(List.of()));
        defaults = section;
        namedDefaults.put(name, section);
      } else if (PROXIES.contains(keyword)) {
        // A frontend and a backend may have the same name.
        section = sections.computeIfAbsent(name, _ -> new ArrayList<>());
        section.addAll(parent.orElse(defaults));
      } else if (OTHER_SECTION.matcher(keyword).matches()) {
        section = new ArrayList<>();
      } else {
        section.add(words);
      }
    }
  }

  /** Returns where this section listens, or the frontends that have it as their default. */
  List<Address> listPorts(String backend) {
    return sections.keySet().stream()
        .filter(
            name -> name.equals(backend) || listValues(name, "default_backend").contains(backend))
        .flatMap(name -> listValues(name, "bind").stream())
        .flatMap(list -> Stream.of(list.split(",", -1)))
        .map(BOUND::matcher)
        .filter(Matcher::matches)
        .flatMap(bound -> toAddress(bound).stream())
        .toList();
  }

  private static Optional<Address> toAddress(Matcher bound) {
    String host = bound.group(1).matches("[*]?") ? "0.0.0.0" : bound.group(1);
    return Address.parse((host.contains(":") ? "[" + host + "]" : host) + ":" + bound.group(2));
  }

  boolean hasHold(String backend) {
    return listLines(backend).stream().anyMatch(words -> words.contains(HOLD_ACTION));
  }

  /**
   * Returns the lines without which a client that awaits an answer on a dead connection hangs for
   * hours. Any value that the operator has chosen counts.
   */
  List<String> listMissingKeepalives(String backend) {
    TcpLimits limits = TcpLimits.SHORT;
    List<String> missing = new ArrayList<>();
    if (!hasKeepalives(backend)) {
      missing.add("option srvtcpka");
    }
    if (listValues(backend, "srvtcpka-idle").isEmpty()) {
      missing.add("srvtcpka-idle %ds".formatted(limits.idleSeconds()));
    }
    if (listValues(backend, "srvtcpka-intvl").isEmpty()) {
      missing.add("srvtcpka-intvl %ds".formatted(limits.intervalSeconds()));
    }
    return sections.containsKey(backend) ? missing : List.of();
  }

  private boolean hasKeepalives(String backend) {
    return listLines(backend).reversed().stream()
        .map(words -> String.join(" ", words))
        .filter(line -> line.matches("(no )?option (srv)?tcpka"))
        .findFirst()
        .filter(line -> line.startsWith("option"))
        .isPresent();
  }

  /**
   * Returns the first server whose connections have no {@code TCP_USER_TIMEOUT}, with its line as
   * it should be. HAProxy silently ignores {@code tcp-ut} unless it knows the address family when
   * it reads that word. It never does on a {@code default-server} line, nor after a bare host name.
   *
   * <p>An older file of the playbook is accepted. Its host has a limit in the kernel, and a problem
   * would stop the playbook before it has replaced that file.
   */
  Optional<String> findMissingUserTimeout(String backend) {
    return listLines(backend).stream()
        .filter(words -> words.size() > 2 && words.getFirst().equals("server"))
        .filter(words -> !words.contains("tcp-ut") || isBareHostName(words.get(2)))
        .filter(_ -> !isFromPlaybook)
        .findFirst()
        .map(words ->
            "server %s %s%s ... tcp-ut %ds"
                .formatted(
                    words.get(1),
                    isBareHostName(words.get(2)) ? "ipv4@" : "",
                    words.get(2),
                    TcpLimits.SHORT.timeoutSeconds()));
  }

  private static boolean isBareHostName(String address) {
    return address.matches("[\\w.-]*[a-zA-Z][\\w.-]*(:[0-9]+)?");
  }

  private List<String> listValues(String section, String keyword) {
    return listLines(section).stream()
        .filter(words -> words.size() > 1 && words.getFirst().equals(keyword))
        .map(words -> words.get(1))
        .toList();
  }

  private List<List<String>> listLines(String section) {
    return sections.getOrDefault(section, List.of());
  }
}
