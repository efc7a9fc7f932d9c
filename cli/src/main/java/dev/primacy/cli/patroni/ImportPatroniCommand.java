package dev.primacy.cli.patroni;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code import patroni} command. It asks no manager, and does not touch Patroni. */
@Command(
    name = "patroni",
    mixinStandardHelpOptions = true,
    description = {
      "Writes primacy.yaml for one host and cluster.yaml for the cluster, and names each key of Patroni that it cannot carry over.",
      "Run it for each database host. It overwrites no file. See docs/guides/move-from-patroni.md."
    })
final class ImportPatroniCommand implements Runnable {

  private static final Pattern SECRET =
      Pattern.compile(
          "(?i)(?<!replication\\.)pass(wd|word|phrase)(?!_file|_encryption)|secret|token|://\\S+:\\S+@");

  @Parameters(index = "0", paramLabel = "PATRONI_YML", description = "Patroni's file of that host.")
  private String local = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SHOW_CONFIG",
      description =
          "The output of patronictl show-config; - for standard input. Default: bootstrap.dcs, which may be out of date.")
  private String dynamic = "";

  @Option(
      names = "--managers",
      split = ",",
      paramLabel = "HOST",
      description =
          "The hosts that will run the managers m1, m2 and so on, in the same order each time. Default: the hosts of Patroni's DCS.")
  private List<String> managers = List.of();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "The cluster's name. Default: from Patroni's scope.")
  private String cluster = "";

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "The node's name. Default: from Patroni's name.")
  private String node = "";

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description = "The directory for both files. Default: the current one.")
  private Path directory = Path.of(".");

  private final CommandContext context;

  ImportPatroniCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    PatroniFile file = PatroniFile.read(local);
    if (!file.has("postgresql.data_dir")) {
      throw PatroniFile.buildFailure(
          local
              + " has no postgresql.data_dir; give the host's patroni.yml first, and write into a copy of it what Patroni gets from PATRONI_* variables");
    }
    Remarks remarks = new Remarks();
    PatroniFile shared = readDynamicSettings(file, remarks);
    OtherKeys.requireSupported(file);
    OtherKeys.requireSupported(shared);
    Map<String, Object> byRole = new RoleSettings(file, shared, remarks).extract();
    HostImport host = new HostImport(file, shared, remarks);
    host.importNames(cluster, node);
    host.importServer();
    new ManagerHosts(file, remarks).writeTo(host, managers);
    ClusterImport document = new ClusterImport(file, shared, host, remarks);
    OtherKeys.explain(file, remarks);
    OtherKeys.explain(shared, remarks);
    write(host.file().toYaml(), document.yaml(byRole), remarks);
    context
        .out()
        .printf(
            "Wrote %s for node %s, and %s for cluster %s.%n",
            hostFile(),
            host.file().getText("agent.node"),
            clusterFile(),
            host.file().getText("agent.cluster"));
    remarks.print(context.out());
    context
        .out()
        .printf("%nNothing else was changed. The next steps: docs/guides/move-from-patroni.md%n");
  }

  private PatroniFile readDynamicSettings(PatroniFile file, Remarks remarks) {
    if (dynamic.isEmpty()) {
      remarks.addDifference(
          "bootstrap.dcs",
          "stands in for the cluster's settings, but Patroni read it only once; import again with the output of patronictl show-config");
      return file.consumeSection("bootstrap.dcs");
    }
    PatroniFile shared = PatroniFile.read(dynamic);
    if (shared.has("restapi")
        || Stream.of(
                "ttl",
                "loop_wait",
                "retry_timeout",
                "postgresql",
                "synchronous_mode",
                "maximum_lag_on_failover",
                "pause",
                "slots",
                "standby_cluster")
            .noneMatch(shared::has)) {
      throw PatroniFile.buildFailure(
          dynamic + " is not the output of patronictl show-config; give that as the second file");
    }
    return shared;
  }

  private Path hostFile() {
    return directory.resolve("primacy.yaml");
  }

  private Path clusterFile() {
    return directory.resolve("cluster.yaml");
  }

  private void write(String host, String document, Remarks remarks) {
    for (Path file : List.of(hostFile(), clusterFile())) {
      if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
        throw PatroniFile.buildFailure(
            file + " exists already; move it away, or name another directory with --to");
      }
    }
    boolean isSecret = SECRET.matcher(host).find();
    if (isSecret) {
      remarks.addDifference(
          "primacy.yaml",
          "may hold a password, so only you can read it; on the host: chown primacy:postgres primacy.yaml && chmod 440 primacy.yaml");
    }
    try {
      Files.createDirectories(directory);
      DurableFiles.write(
          hostFile(), host, PosixFilePermissions.fromString(isSecret ? "rw-------" : "rw-r--r--"));
      DurableFiles.write(clusterFile(), document);
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED,
          "cannot write into %s: %s; name another directory with --to"
              .formatted(directory, FailureText.describe(e)));
    }
  }
}
