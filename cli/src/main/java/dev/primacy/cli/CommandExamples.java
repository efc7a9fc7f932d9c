package dev.primacy.cli;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** The examples of each command, for its help, its manual page and the reference. */
final class CommandExamples {

  private static final String ALL =
      """
      primacy playground
      primacy playground --nodes 5 --keep
      primacy status
      primacy status orders --watch
      primacy check orders
      primacy check orders --wait 60s
      primacy explain orders
      primacy explain orders 40  # an earlier operation, by its number in the history
      primacy history orders
      primacy page orders
      primacy switchover orders --dry-run
      primacy switchover orders --to pg2
      primacy failover orders --to pg2 --dry-run
      primacy site switchover orders --from berlin.yaml --to paris.yaml --dry-run
      primacy site promote orders -c paris.yaml --dry-run
      primacy site follow orders -c berlin.yaml --source paris.yaml --dry-run
      primacy config show orders
      primacy config set orders failover.delay=10s parameters.work_mem=64MB
      primacy config unset orders parameters.work_mem
      primacy config edit orders
      primacy config apply orders --file orders.yaml --dry-run
      primacy reload orders
      primacy restart orders --rolling
      primacy restart orders --node pg2
      primacy pause orders --node pg3 --for 2h --reason 'new kernel'
      primacy resume orders --node pg3
      primacy reinit orders pg3
      primacy remove-node orders pg3
      primacy dismiss orders --slot cdc
      primacy dismiss orders --pooler 'HAProxy on lb1 (/run/haproxy/primacy.sock)'
      primacy backup verify orders
      primacy backup restore-copy orders --time '2027-01-31 14:05'
      primacy backup restore-copy orders --time '20 minutes ago'
      primacy backup restore-copy orders --remove
      primacy managers
      primacy managers add 10.0.0.14:7400
      primacy managers remove m1
      primacy managers replace m1 --at 10.0.0.21:7400
      primacy managers recover --dry-run
      primacy managers finish-upgrade --dry-run
      primacy dsn orders
      primacy dsn orders --for jdbc --database shop
      primacy dsn orders --through pgbouncer --database shop
      primacy dsn orders --through haproxy --readers
      primacy topology orders --watch
      primacy cert create-ca
      primacy cert issue operator alice
      primacy cert issue agent orders/pg1 --host pg1,10.0.0.11
      primacy cert revoke operator bob 5C0F31A9
      primacy cert list
      primacy check-config --config primacy.yaml
      primacy cluster create orders
      primacy cluster create orders --adopt  # for servers that run already
      primacy cluster delete trial
      primacy import patroni patroni.yml show-config.yml --managers pg1,pg2,pg3 --to move
      primacy adopt orders --dry-run
      primacy release orders
      primacy manager --config /etc/primacy/primacy.yaml
      primacy agent --config /etc/primacy/primacy.yaml
      primacy pooler pgbouncer orders --socket /run/postgresql/.s.PGSQL.6432 --databases orders.ini
      primacy pooler haproxy orders --socket /run/haproxy/primacy.sock --backend primary
      primacy virtual-ip orders 10.0.0.100
      primacy completion > primacy.bash
      primacy version
      primacy manual-pages man1
      """;

  private CommandExamples() {}

  /** Returns the examples of the command and of its subcommands. */
  static List<String> list(CommandSpec command) {
    if (command.parent() == null) {
      return List.of(
          "primacy playground",
          "primacy switchover --help  # the options and examples of a command");
    }
    return ALL.lines()
        .filter(line -> (line + " ").startsWith(command.qualifiedName() + " "))
        .toList();
  }
}
