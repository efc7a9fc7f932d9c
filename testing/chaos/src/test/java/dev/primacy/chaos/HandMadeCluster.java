package dev.primacy.chaos;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.PlainServer;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** Sets servers up as PostgreSQL's manual describes it, in the directories of a local cluster. */
record HandMadeCluster(ChaosCluster cluster) {

  static final int TIMELINE = 42;

  /** The primary has no checksums, but an archive, a slot and client rules of its own. */
  void makePrimary(NodeId node) throws IOException {
    initdb(node);
    run("mkdir", archive().toString());
    Files.writeString(
        data(node).resolve("pg_hba.conf"),
        """
        local all all peer
        host replication replicator 127.0.0.1/32 trust
        host app app 127.0.0.1/32 scram-sha-256
        """);
    configure(
        node,
        """
        listen_addresses = '127.0.0.1'
        shared_buffers = 32MB
        work_mem = 7MB
        autovacuum = off
        archive_mode = on
        archive_command = 'cp %%p %s/%%f'
        """
            .formatted(archive()));
    startOnHighTimeline(node);
    cluster
        .server(node)
        .executeSql(
            """
            create role replicator replication login;
            create role app login password '%s';
            create database app owner app;
            select pg_create_physical_replication_slot('barman', true)
            """
                .formatted(cluster.connectionString().password()));
  }

  /** A promotion takes the first number that has no history file. */
  private void startOnHighTimeline(NodeId node) throws IOException {
    startAsStandby(node);
    List<Path> taken =
        IntStream.range(2, TIMELINE)
            .mapToObj(number -> data(node).resolve("pg_wal/%08X.history".formatted(number)))
            .toList();
    for (Path file : taken) {
      Files.createFile(file);
    }
    pgCtl(node, "promote");
    for (Path file : taken) {
      Files.delete(file);
    }
  }

  void initdb(NodeId node) {
    server(data(node)).initdb();
  }

  /** Every such standby has the application name walreceiver. */
  void makeStandby(NodeId node, NodeId primary) throws IOException {
    server(data(node))
        .copyFrom(
            "host=127.0.0.1 user=replicator port="
                + cluster.plan().node(primary).postgres().port());
    configure(node, "");
    pgCtl(node, "start");
  }

  void startAsStandby(NodeId node) {
    run("touch", data(node).resolve("standby.signal").toString());
    pgCtl(node, "start");
  }

  private void configure(NodeId node, String settings) throws IOException {
    var planned = cluster.plan().node(node);
    Files.writeString(
        data(node).resolve("postgresql.conf"),
        settings
            + "port = %d\nunix_socket_directories = '%s'\n"
                .formatted(planned.postgres().port(), planned.socketDir()),
        APPEND);
  }

  /** Leaves parameters and client rules to the server's own files, as the guide does. */
  void shortenHostFile(NodeId node) throws IOException {
    Path file = cluster.plan().node(node).configFile();
    Files.writeString(file, Files.readString(file).replaceAll("(?m)^ +(parameters|hba):.*\n", ""));
  }

  void pgCtl(NodeId node, String... arguments) {
    server(data(node)).pgCtl(arguments);
  }

  /** Returns what an agent could change. PostgreSQL itself writes below the data directory. */
  String fingerprint(NodeId node) {
    return run(
            "find",
            data(node).toString(),
            "(",
            "-name",
            "*primacy*",
            "-o",
            "-name",
            "*.conf",
            "-o",
            "-name",
            "*.history",
            "-o",
            "-name",
            "*.signal",
            ")",
            "-printf",
            "%P %s %T@\\n")
        + cluster
            .server(node)
            .executeSql(
                """
                select pg_postmaster_start_time(), pg_conf_load_time(), pg_current_snapshot(),
                  array(select slot_name from pg_replication_slots order by 1)
                """);
  }

  Path data(NodeId node) {
    return cluster.plan().node(node).dataDir();
  }

  Path archive() {
    return cluster.plan().nodes().getFirst().directory().resolve("archive");
  }

  PlainServer server(Path dataDir) {
    return new PlainServer(cluster.plan().binDir(), dataDir, cluster.plan().user().prefix());
  }

  private String run(String... command) {
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            cluster.plan().user().wrapCommand(List.of(command)), "", RealCluster.SOON);
    assertThat(ended.succeeded()).as("%s: %s", List.of(command), ended.output()).isTrue();
    return ended.output();
  }
}
