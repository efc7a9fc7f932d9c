package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.wal.Timeline;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that the tablespaces of a cluster are copied, rewound and deleted with its data. */
@ExtendWith(OrdinaryUser.class)
class TablespacesIT {

  private static final String COPY = "primacy-";

  @Test
  void eachNodeHasItsOwnTablespaces() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      Path place = Files.createDirectory(cluster.root().resolve("large = slow"));
      DivergedServers.run(a, "create tablespace slow location '" + place + "'");
      DivergedServers.run(a, "create table public.t tablespace slow as select 1 as n");
      TestServer b = cloned(cluster, "b", a);
      assertThat(DivergedServers.names(place)).hasSize(2).anyMatch(n -> n.startsWith(COPY));

      TestCluster.attach(b, a, 11);
      diverge(a, b);

      Path left = Files.createDirectories(place.resolve(COPY + "0badcafe/PG_1"));
      Files.writeString(
          a.config.stateDir().resolve("clone.tablespaces"),
          left.getParent() + "\n" + place); // the last line is cut short
      a.does(new Clone(b.address(), 43));
      assertThat(DivergedServers.names(place))
          .as("one directory of each node; an interrupted copy is gone")
          .hasSize(2)
          .anyMatch(n -> n.startsWith("PG_"));

      TestCluster.attach(startedDetached(a), b, 44);
      diverge(b, a);
      Path dump = place.resolve("dump");
      try (RandomAccessFile sparse = new RandomAccessFile(dump.toFile(), "rw")) {
        sparse.setLength(2L << 30);
      }
      b.refuses(new Rewind(a.address(), 45));
      assertThat(b.facts().describeTrouble().orElseThrow()).contains(dump.toString());
      Files.delete(dump);
      b.does(new Rewind(a.address(), 45));
      assertThat(DivergedServers.rows(startedDetached(b))).isEqualTo(DivergedServers.rows(a));
    }
  }

  @Test
  void dataWithOtherTablespacesAreNotRewound() throws Exception {
    try (DivergedServers parted = new DivergedServers()) {
      Path place = Files.createDirectory(parted.cluster.root().resolve("elsewhere"));
      DivergedServers.run(parted.b, "create tablespace elsewhere location '" + place + "'");
      parted.a.refuses(new Rewind(parted.b.address(), 41));
      assertThat(parted.a.facts().describeTrouble().orElseThrow()).contains("tablespaces");
      parted.a.does(new StartDetached());
      assertThat(DivergedServers.rows(parted.a)).isEqualTo("1 2 3 " + DivergedServers.LOST);
    }
  }

  /** On one host, a standby replays a new tablespace into the directory of its primary. */
  @Test
  void aTablespaceThatAnotherServerUsesIsNotRewound() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.execute("create table public.t as select 1 as n");
      TestServer b = cluster.standby("b", a, 11);
      Path place = Files.createDirectory(cluster.root().resolve("shared"));
      a.execute("create tablespace shared location '" + place + "'", "update public.t set n = 0");
      diverge(a, b);
      b.execute("alter table public.t set tablespace shared");

      a.refuses(new Rewind(b.address(), 41));

      assertThat(a.facts().describeTrouble().orElseThrow()).contains("also uses the tablespace");
      assertThat(a.facts().rebuild().rewindPending()).isFalse();
      assertThat(DivergedServers.rows(b)).isEqualTo("0 3");
    }
  }

  @Test
  void aMissingDirectoryIsReportedBeforeAnythingIsCopied() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      Path place = Files.createDirectory(cluster.root().resolve("elsewhere"));
      DivergedServers.run(a, "create tablespace elsewhere location '" + place + "'");
      Files.move(place, place.resolveSibling("not-mounted"));
      TestServer b = cluster.server("b");
      b.refuses(new Clone(a.address(), 41));
      assertThat(b.facts().describeTrouble().orElseThrow())
          .contains(place.toString(), "this host has no such directory");
    }
  }

  @Test
  void dataAreNotReplacedWhileTheDiskOfATablespaceIsAbsent() throws Exception {
    try (DivergedServers parted = new DivergedServers()) {
      Path place = Files.createDirectory(parted.cluster.root().resolve("elsewhere"));
      DivergedServers.run(parted.b, "create tablespace elsewhere location '" + place + "'");
      parted.b.does(new Stop());
      Path unmounted = Files.move(place, place.resolveSibling("unmounted"));
      Files.createDirectory(place); // the empty mount point
      parted.b.refuses(new Clone(parted.a.address(), 41));
      assertThat(parted.b.facts().describeTrouble().orElseThrow())
          .contains(place.toString(), "mount");
      assertThat(DivergedServers.names(unmounted)).hasSize(1);
    }
  }

  private static TestServer cloned(TestCluster cluster, String name, TestServer source)
      throws Exception {
    TestServer server = cluster.server(name);
    server.does(new Clone(source.address(), 41));
    return startedDetached(server);
  }

  static TestServer startedDetached(TestServer server) {
    server.does(new StartDetached());
    TestCluster.await().until(() -> server.standby().settled());
    return server;
  }

  /** Kills a primary that has a row which its successor lacks. */
  static void diverge(TestServer old, TestServer next) throws Exception {
    String rows = DivergedServers.rows(old);
    TestCluster.await().until(() -> DivergedServers.rows(next).equals(rows));
    next.does(new Detach());
    TestCluster.await().until(() -> next.standby().settled());
    DivergedServers.run(old, "insert into public.t values (2)");
    int timeline = old.primary().lineage().current().number() + 1;
    old.kill();
    next.does(new Promote(new Timeline(timeline, 4711), 12, DurabilityRule.NONE_REQUIRED));
    DivergedServers.run(next, "insert into public.t values (3)");
  }
}
