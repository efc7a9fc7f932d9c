package dev.primacy.cli.config;

import dev.primacy.core.id.Address;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The addresses of {@code agent.postgres.listen}. PostgreSQL has one port for all of them.
 *
 * @param main the first one that is not a loopback address, or else the first one
 */
record ListenAddresses(Address main, List<String> otherHosts) {
  private static final String KEY = "listen";
  private static final Pattern PORT = Pattern.compile(":[0-9]+$");
  private static final SettingType<String> PART =
      new SettingType<>(
          SettingType.ADDRESS.fix(), SettingType.ADDRESS.placeholder().toString(), Optional::of);

  /** Reads a list, or a text with commas. As in Patroni, only the last host needs the port. */
  static ListenAddresses read(Section section) {
    String text =
        section.isList(KEY)
            ? String.join(",", section.readList(KEY, PART))
            : section.readRequired(KEY, PART);
    List<Address> all = parse(text);
    String fix = "";
    if (all.isEmpty()) {
      fix = PART.fix();
    } else if (all.stream().map(Address::port).distinct().count() > 1) {
      fix = "write the same port for all addresses, because PostgreSQL has only one";
    } else if (overlaps(all, "0.0.0.0") || overlaps(all, "::")) {
      fix = "0.0.0.0 and [::] stand for all addresses of their kind, so remove the others";
    }
    if (!fix.isEmpty()) {
      section.reportProblem(KEY, "'%s' is not valid".formatted(text), fix);
      return new ListenAddresses(SettingType.ADDRESS.placeholder(), List.of());
    }
    Address main = all.stream().filter(one -> !one.isLoopback()).findFirst().orElse(all.getFirst());
    return new ListenAddresses(
        main, all.stream().filter(one -> !one.equals(main)).map(Address::host).toList());
  }

  /** Returns no address if one is invalid. */
  private static List<Address> parse(String text) {
    String port =
        PORT.matcher(text.strip()).results().map(found -> found.group()).findFirst().orElse("");
    List<Optional<Address>> all =
        Stream.of(text.replace("*", "0.0.0.0,[::]").split(",", -1))
            .map(String::strip)
            .map(part -> Address.parse(part).or(() -> Address.parse(part + port)))
            .toList();
    return all.contains(Optional.<Address>empty())
        ? List.of()
        : all.stream().flatMap(Optional::stream).distinct().toList();
  }

  private static boolean overlaps(List<Address> all, String wildcard) {
    List<String> sameKind =
        all.stream()
            .map(Address::host)
            .filter(host -> host.contains(":") == wildcard.contains(":"))
            .toList();
    return sameKind.contains(wildcard) && sameKind.size() > 1;
  }
}
