package dev.primacy.benchmarks.soak;

import dev.primacy.core.id.Address;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A WAL archive with one backup, which can be made slow or unavailable. It notes the checksum of
 * every file that it is offered, so it notices a name with two contents, whatever the tool does.
 */
public record UnreliableArchive(LocalClusterLayout layout, Tool tool) {

  private static final Duration LONGEST_PROGRAM = Duration.ofMinutes(15);

  public enum Tool {
    /** {@code pg_basebackup} and a directory that refuses a name that it already has. */
    PLAIN,
    PGBACKREST
  }

  enum Condition {
    WORKING("true"),
    SLOW("sleep 2"),
    /** It reports success, and stores nothing. */
    DISCARDING("case $0 in */push) exit 0; esac"),
    DOWN("echo 'the archive is down' >&2; exit 1");

    private final String shell;

    Condition(String shell) {
      this.shell = shell;
    }
  }

  private Path file(String name) {
    return layout.directory().resolve("archive").resolve(name);
  }

  /** Creates the archive, and returns the keys of the configuration that make a cluster use it. */
  Map<String, String> create() throws IOException {
    run("mkdir", "-p", file("repository").toString());
    set(Condition.WORKING);
    Files.writeString(
        file("pgbackrest.conf"),
        """
        [global]
        repo1-path=%s
        lock-path=%s
        spool-path=%s
        log-level-file=off
        compress-type=lz4
        start-fast=y
        """
            .formatted(file("repository"), file("lock"), file("spool")));
    script(
        "push",
        "sum=$(cksum <\"$2\") || exit 1; echo \"$1 $sum\" >>\"$here/offered\"\n"
            + choose(
                "gzip -1 <\"$2\" >\"$here/$$\" && ln \"$here/$$\" \"$here/repository/$1\"; code=$?;"
                    + " rm -f \"$here/$$\"; exit $code",
                "backrest --pg1-path=\"$PWD\" archive-push \"$2\""));
    script(
        "get",
        choose(
            "test -f \"$here/repository/$1\" && gzip -d <\"$here/repository/$1\" >\"$2\"",
            "backrest --pg1-path=\"${PGBACKREST_PG1_PATH:-$PWD}\" archive-get \"$1\" \"$2\""));
    script(
        "backup",
        choose(
            "\"$bin/pg_basebackup\" -h \"$2\" -p $3 -c fast -X none -D \"$here/first\"",
            """
            set -- --pg1-path="$1" --pg1-socket-path="$2" --pg1-port=$3
            backrest "$@" stanza-create && backrest "$@" backup
            """));
    script("restore", choose("cp -a \"$here/first\" \"$1\"", "backrest --pg1-path=\"$1\" restore"));
    return Map.of(
        "hba",
        "local replication all peer",
        "parameters.archive_mode",
        "on",
        // pgBackRest looks for its own name in this command.
        "parameters.archive_command",
        command("push") + choose("", " # pgbackrest"),
        "backup.restore_command",
        command("get"));
  }

  private String choose(String plain, String pgBackRest) {
    return tool == Tool.PLAIN ? plain : pgBackRest;
  }

  private String command(String script) {
    return "sh \"%s\" %%f \"%%p\"".formatted(file(script));
  }

  private void script(String name, String body) throws IOException {
    Files.writeString(
        file(name),
        """
        here=${0%%/*} bin="%s"
        backrest() { pgbackrest --config="$here/pgbackrest.conf" --stanza=bench "$@"; }
        . "$here/condition"
        %s
        """
            .formatted(layout.binDir(), body));
  }

  void set(Condition condition) {
    try {
      DurableFiles.move(Files.writeString(file("next"), condition.shell), file("condition"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void backUp(PlannedNode primary) throws IOException {
    run(
        "sh",
        file("backup").toString(),
        primary.dataDir().toRealPath().toString(),
        primary.socketDir().toString(),
        Integer.toString(primary.postgres().port()));
  }

  List<String> namesWithTwoContents() throws IOException {
    Set<String> seen = new HashSet<>();
    return Files.readAllLines(file("offered")).stream()
        .distinct()
        .map(line -> line.substring(0, line.indexOf(' ')))
        .filter(name -> !seen.add(name))
        .toList();
  }

  /**
   * Restores the backup with PostgreSQL's defaults and none of Primacy's code: as far as the
   * archive reaches, on the latest timeline. Then reads the workload's rows there.
   */
  BitSet restoreAndReadRows(Workload workload) throws IOException, SQLException {
    Path copy = file("restored");
    Address address = new Address("127.0.0.1", 5432); // the soak has its own network
    run("sh", file("restore").toString(), copy.toString());
    Files.deleteIfExists(copy.resolve("standby.signal"));
    Files.writeString(copy.resolve("recovery.signal"), "");
    Files.writeString(copy.resolve("postgresql.auto.conf"), "");
    Files.writeString(copy.resolve("pg_hba.conf"), "host all all 127.0.0.1/32 scram-sha-256\n");
    Files.writeString(
        copy.resolve("postgresql.conf"),
        """
        listen_addresses = '127.0.0.1'
        port = %d
        unix_socket_directories = ''
        hot_standby = off
        fsync = off
        restore_command = '%s'
        """
            .formatted(address.port(), command("get")));
    try {
      run(
          layout.binDir().resolve("pg_ctl").toString(),
          "start",
          "--pgdata=" + copy,
          "--log=" + file("restored.log"));
      Path state = copy.resolve("postmaster.pid");
      if (!Deadline.after(LONGEST_PROGRAM)
          .await(Duration.ofMillis(200), () -> Files.readString(state).contains("\nready"))) {
        throw new CommandFailure(
            Exit.FAILED, "the restore did not end; see " + file("restored.log"));
      }
      return workload.readRows(address);
    } catch (NoSuchFileException e) {
      throw new CommandFailure(Exit.FAILED, "the restore failed; see " + file("restored.log"));
    } finally {
      NodePostgres.stop(layout.binDir(), layout.user(), copy);
    }
  }

  private void run(String... command) {
    SetupCommand.require(layout.user().wrapCommand(List.of(command)), "", LONGEST_PROGRAM);
  }
}
