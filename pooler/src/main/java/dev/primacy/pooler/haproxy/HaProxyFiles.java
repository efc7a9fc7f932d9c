package dev.primacy.pooler.haproxy;

import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that HAProxy runs with, and what they lack. They are read once for each worker process,
 * because an edit has no effect before the next reload.
 */
final class HaProxyFiles {

  private static final Logger LOGGER = LoggerFactory.getLogger(HaProxyFiles.class);
  private static final String VARIABLE = "HAPROXY_CFGFILES";

  private final HaProxyConsole console;
  private List<String> worker = List.of();
  private String paths = "";
  private Optional<HaProxyConfiguration> configuration = Optional.empty();

  HaProxyFiles(HaProxyConsole console) {
    this.console = console;
  }

  /** Returns nothing if this process cannot read all files. */
  Optional<HaProxyConfiguration> findConfiguration() {
    return configuration;
  }

  void refresh() throws IOException {
    List<String> current =
        console
            .query("show info")
            .lines()
            .filter(line -> line.matches("(Pid|Start_time_sec): .*"))
            .toList();
    if (!current.equals(worker)) {
      paths = console.query("show env " + VARIABLE).strip().replace(VARIABLE + "=", "");
      configuration = read();
      worker = current;
    }
  }

  private Optional<HaProxyConfiguration> read() {
    StringBuilder text = new StringBuilder();
    try {
      for (String path : paths.split(";", -1)) {
        if (!path.startsWith("/")) {
          throw new IOException("HAProxy was not started with an absolute path");
        }
        text.append(new String(Files.readAllBytes(Path.of(path)), StandardCharsets.UTF_8))
            .append('\n');
      }
      return Optional.of(new HaProxyConfiguration(text.toString()));
    } catch (IOException e) {
      LOGGER.warn("{}: {}", describeUnreadable(), FailureText.describe(e));
      return Optional.empty();
    }
  }

  private String describeUnreadable() {
    return "cannot read %s, so check yourself that it has the guide's TCP limits and %s"
        .formatted(paths, HaProxyConfiguration.HOLD_ACTION);
  }

  /** Returns what a switchover costs the clients of this backend. */
  String describeSwitchoverCost(String backend) {
    String cut = "HAProxy cannot hold transactions, so its open connections are cut";
    if (configuration.isEmpty()) {
      return cut + "; its adapter " + describeUnreadable();
    }
    return configuration.get().hasHold(backend)
        ? cut
        : "%s, and new ones fail; to let those wait, load the current haproxy.lua, and add to the section %s of %s: `tcp-request inspect-delay 1m`, `tcp-request content %s`"
            .formatted(cut, backend, paths, HaProxyConfiguration.HOLD_ACTION);
  }

  /** Returns a problem if dead connections of one of these backends would hang. */
  Optional<String> findMissingLimits(List<String> backends) {
    return backends.stream()
        .flatMap(backend -> configuration.flatMap(read -> findRepair(read, backend)).stream())
        .findFirst()
        .map(repair ->
            "they would hang for minutes or hours if a firewall forgot HAProxy's connections; in %s, %s; then reload HAProxy"
                .formatted(paths, repair));
  }

  private static Optional<String> findRepair(HaProxyConfiguration read, String backend) {
    List<String> steps = new ArrayList<>();
    List<String> keepalives = read.listMissingKeepalives(backend);
    if (!keepalives.isEmpty()) {
      steps.add("add `%s`".formatted(String.join("`, `", keepalives)));
    }
    read.findMissingUserTimeout(backend)
        .ifPresent(line -> steps.add("write each server like `%s`".formatted(line)));
    return steps.isEmpty()
        ? Optional.empty()
        : Optional.of("section %s, %s".formatted(backend, String.join(", and ", steps)));
  }
}
