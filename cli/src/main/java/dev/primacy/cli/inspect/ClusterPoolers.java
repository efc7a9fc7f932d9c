package dev.primacy.cli.inspect;

import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Target;
import dev.primacy.operatorclient.Exit;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The poolers of a cluster, as the hosts of a connection string. */
record ClusterPoolers(String cluster, List<PoolerStatus> poolers) {

  /** The kinds of poolers. One string names only one kind. */
  enum Program {
    PGBOUNCER,
    HAPROXY;

    /** Returns the name in the API, and on the command line. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static ClusterPoolers of(String cluster, StatusResponse status) {
    return new ClusterPoolers(
        cluster,
        status.getClustersList().stream()
            .filter(each -> each.getName().equals(cluster))
            .flatMap(each -> each.getPoolersList().stream())
            .toList());
  }

  /** Returns the options with which {@code dsn} finds a pooler; empty if there is none. */
  Optional<String> describeOptions(boolean isForReaders) {
    return Stream.of(Program.values())
        .filter(program -> !listAddresses(program, isForReaders).isEmpty())
        .map(program -> "--through " + program)
        .reduce((first, second) -> first + " or " + second);
  }

  /**
   * Returns a string without a login.
   *
   * @param warnings gets each reason why the string may not survive the loss of a host
   */
  ConnectionString buildString(Program program, boolean isForReaders, Consumer<String> warnings) {
    poolers.stream()
        // An old adapter, or one that has been gone for long, has no program.
        .filter(pooler -> isOf(pooler, program) || pooler.getProgram().isEmpty())
        .forEach(pooler -> findWarning(pooler, isForReaders).ifPresent(warnings));
    List<Address> addresses = listAddresses(program, isForReaders);
    if (addresses.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "no %s of %s reports an address%s; %s"
              .formatted(
                  program,
                  cluster,
                  isForReaders ? " for readers" : "",
                  describeOptions(isForReaders)
                      .map(options -> "use " + options)
                      .orElse("start its pooler adapter, or leave out --through for the nodes")));
    }
    if (addresses.stream().map(Address::host).distinct().count() == 1) {
      warnings.accept(
          "this string has only one host, so its clients fail while %s is down; run %s on a second host"
              .formatted(addresses.getFirst().host(), program));
    }
    Target ofNodes = isForReaders ? Target.STANDBY : Target.PRIMARY;
    return new ConnectionString(
        addresses, program == Program.PGBOUNCER ? Target.PGBOUNCER : ofNodes, "", "", "");
  }

  /** A pooler with a problem stays in the string, which will outlive that problem, but is last. */
  private List<Address> listAddresses(Program program, boolean isForReaders) {
    return poolers.stream()
        .filter(pooler -> isOf(pooler, program) && !pooler.getGone())
        .sorted(Comparator.comparing(pooler -> !pooler.getProblem().isEmpty()))
        .flatMap(pooler -> findAddress(pooler, isForReaders).stream())
        .distinct()
        .toList();
  }

  private Optional<String> findWarning(PoolerStatus pooler, boolean isForReaders) {
    String name = pooler.getName();
    if (pooler.getGone()) {
      return Optional.of(
          "the string lacks %s, whose adapter is gone; start that and print the string again, or see: primacy check %s"
              .formatted(name, cluster));
    }
    if (findAddress(pooler, isForReaders).isEmpty()) {
      return Optional.of(
          "the string lacks %s, whose adapter reports no address%s; add it by hand"
              .formatted(name, isForReaders ? " for readers" : ""));
    }
    return pooler.getProblem().isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the string has %s, which has a problem now; see: primacy check %s"
                .formatted(name, cluster));
  }

  private static boolean isOf(PoolerStatus pooler, Program program) {
    return pooler.getProgram().equals(program.toString());
  }

  private static Optional<Address> findAddress(PoolerStatus pooler, boolean isForReaders) {
    return Address.parse(isForReaders ? pooler.getReaderAddress() : pooler.getAddress());
  }
}
