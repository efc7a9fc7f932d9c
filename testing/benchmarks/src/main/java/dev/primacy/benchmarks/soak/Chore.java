package dev.primacy.benchmarks.soak;

import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.os.Deadline;

/** An operator's routine work, done with the commands of the guides. */
enum Chore {
  SWITCHOVER(1500),
  ROLLING_RESTART(6000),
  CONFIGURATION(800),
  PAUSE(1500),
  PAUSE_NODE(1500),
  REPLACE_STANDBY(4000),
  /**
   * The primary's host is lost for good while the archive is down. Its empty successor becomes
   * primary.
   */
  REPLACE_PRIMARY(8000),
  REPLACE_MANAGER(2000),
  RENEW_CERTIFICATES(500),
  RELEASE_AND_ADOPT(5000);

  /** About how long the chore takes without a fault. */
  final int usualMillis;

  Chore(int usualMillis) {
    this.usualMillis = usualMillis;
  }

  boolean keepsRedundancy() {
    return this == SWITCHOVER || this == CONFIGURATION || this == RENEW_CERTIFICATES;
  }

  boolean switchesOver() {
    return this == SWITCHOVER || this == ROLLING_RESTART || this == REPLACE_PRIMARY;
  }

  /**
   * Does what needs a login on a host, and returns the rest of the work, which the fault
   * interrupts.
   *
   * @param round makes each change of the configuration differ from the last
   */
  Runnable begin(SoakCluster site, NodeId node, int round) {
    Operator operator = site.operator;
    return switch (this) {
      case SWITCHOVER -> () -> site.switchOverTo(node);
      case ROLLING_RESTART -> {
        operator.repeat("config set --yes parameters.max_files_per_process=" + (1000 + round));
        yield () -> restartAll(site);
      }
      case CONFIGURATION ->
          () -> {
            String value = Integer.toString(100 + round);
            operator.repeat(
                "config set --yes failover.isolation_limit=%ds parameters.default_statistics_target=%s"
                    .formatted(30 + round % 2, value));
            operator.awaitRepair();
            Check.HEALS.await(
                "not all nodes use the new configuration",
                () ->
                    site.executeOnAll("show default_statistics_target").stream()
                        .allMatch(value::equals));
          };
      case PAUSE ->
          () -> {
            operator.repeat("pause");
            requireNoPromise(operator);
            operator.repeat("resume");
          };
      case PAUSE_NODE ->
          () -> {
            operator.repeat("pause --node " + node);
            operator.repeat("resume --node " + node);
          };
      case REPLACE_STANDBY -> {
        site.replaceNode(node);
        yield () -> {
          operator.awaitRepair();
          site.awaitReplication();
        };
      }
      case REPLACE_PRIMARY -> {
        site.archive.set(UnreliableArchive.Condition.DOWN);
        Check.HEALS.await(
            "the primary refuses a checkpoint",
            () -> !site.executeOnPrimary("select pg_switch_wal(); checkpoint").isEmpty());
        site.replaceNode(node);
        site.archive.set(UnreliableArchive.Condition.SLOW);
        yield () -> {
          site.switchOverTo(node);
          site.archive.set(UnreliableArchive.Condition.WORKING);
        };
      }
      case REPLACE_MANAGER -> {
        ManagerId manager = site.cluster.managerBeside(node).orElseGet(site.testbed::leader);
        site.restartEmpty(manager);
        yield () -> operator.repeat("managers replace " + manager);
      }
      case RENEW_CERTIFICATES -> site::renewCertificates;
      case RELEASE_AND_ADOPT ->
          () -> {
            operator.repeat("release --yes --wait 20s");
            requireNoPromise(operator);
            operator.repeat("adopt --yes --wait 20s", site::startUnmanagedServers);
          };
    };
  }

  private static void restartAll(SoakCluster site) {
    String command = "restart --rolling --yes";
    Deadline usualTimeout = Deadline.after(Check.WAIT_TIMEOUT);
    Operator.Answer answer = site.operator.run(command);
    if (!answer.succeeded()) {
      Check.NO_TIMEOUT.require(
          !usualTimeout.hasPassed() || !site.slowReplay.isActive(), answer.output());
      site.operator.awaitRepair();
      site.operator.repeat(command);
    }
  }

  private static void requireNoPromise(Operator operator) {
    String verdict = operator.fetchVerdict();
    Check.CHECK_IS_RIGHT.require(
        !verdict.contains("failover_ready"),
        "it promised a failover for a paused or released cluster");
  }
}
