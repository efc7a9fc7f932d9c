package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.PostgresPrerequisites;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that data stay on the disks that a host has for them when they are replaced. */
@ExtendWith(OrdinaryUser.class)
class HostPlacesIT {

  private TestCluster cluster;
  private TestServer a;
  private Path disk;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    disk = Files.createDirectory(cluster.root().resolve("disk"));
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void walStaysWhereAnOperatorHasLinkedIt() throws Exception {
    TestServer b = cluster.standby("b", a, 101);
    b.does(new Stop());
    Path wal = b.config.dataDir().resolve("pg_wal");
    Path linked = disk.resolve("wal");
    Files.move(wal, linked);
    Files.createSymbolicLink(wal, linked);
    Files.createDirectory(linked.resolve("lost+found"));
    b.does(new StartDetached());
    for (long order = 41; order < 43; order++) {
      b.does(new Stop());
      b.does(new Clone(a.address(), order));
      assertThat(Files.readSymbolicLink(wal)).isEqualTo(linked);
      assertThat(DivergedServers.names(linked))
          .contains("lost+found")
          .noneMatch(name -> name.startsWith(ReplacementPaths.WORK));
      b.does(new StartDetached());
    }
    TestCluster.attach(b, a, 102);
    assertThat(b.facts().token()).hasValue(102);
    b.does(new Stop());
    DurableFiles.deleteTree(b.config.dataDir());
    b.does(new Clone(a.address(), 43));
    assertThat(wal.toRealPath()).as("after the link was lost").startsWith(linked);
  }

  @Test
  void newDataHaveTheirWalInTheConfiguredDirectory() throws Exception {
    TestServer first = withWalDir("first");
    first.does(new CreateDatabaseCluster(7));
    assertThat(first.config.dataDir().resolve("pg_wal").toRealPath().getParent())
        .isEqualTo(disk.resolve("first").toRealPath());
    TestServer clone = withWalDir("clone");
    clone.does(new Clone(a.address(), 8));
    assertThat(clone.config.dataDir().resolve("pg_wal").toRealPath().getParent())
        .isEqualTo(disk.resolve("clone").toRealPath());
  }

  private TestServer withWalDir(String name) throws IOException {
    TestServer server = cluster.server(name);
    LocalServerSettings c = server.config;
    server.restartAgent(
        TestServer.changed(
            c,
            c.binDir(),
            Optional.of(disk.resolve(name)),
            c.alsoListen(),
            c.cluster(),
            c.times()));
    return server;
  }

  @Test
  void aDataDirectoryThatIsALinkStaysOnItsDisk() throws Exception {
    TestServer b = cluster.server("b");
    Path place = Files.createDirectory(disk.resolve("data"));
    Files.createDirectories(b.config.dataDir().resolveSibling("."));
    Files.createSymbolicLink(b.config.dataDir(), place);
    b.does(new Clone(a.address(), 41));
    b.does(new StartDetached());
    assertThat(b.config.dataDir().toRealPath()).isEqualTo(place.toRealPath());
    assertThat(DivergedServers.names(disk)).containsExactly("data");
  }

  @Test
  void aNewNodeWhosePortIsTakenIsReportedAtOnce() throws Exception {
    TestServer b = cluster.server("b");
    assertThat(PostgresPrerequisites.listMissing(b.config)).isEmpty();
    try (ServerSocket _ =
        new ServerSocket(b.config.listen().port(), 1, InetAddress.getLoopbackAddress())) {
      List<String> missing = PostgresPrerequisites.listMissing(b.config);
      assertThat(missing).hasSize(1);
      assertThat(missing.getFirst()).contains("cannot listen on " + b.address(), "pg_lsclusters");
    }
  }
}
