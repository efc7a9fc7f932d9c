package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby that needs WAL which the primary has removed differs from one that is slow. */
@ExtendWith(OrdinaryUser.class)
class RemovedWalIT {

  private static final int FILES = 8;
  private static final String SLOTS = "select count(*) from pg_replication_slots";

  private TestCluster cluster;
  private TestServer a;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @ParameterizedTest(name = "a login takes {0} s")
  @ValueSource(ints = {0, 1})
  void aStandbyWhoseWalWasRemovedSaysThatItLacksIt(int seconds) throws Exception {
    TestServer b = cluster.detached("b");
    removeWal();
    a.execute("alter system set pre_auth_delay = " + seconds);
    a.execute("select pg_reload_conf()");

    long number = cluster.number();
    String name = b.grant(number).applicationName();
    b.does(new Attach(new ObservedServer.Upstream(a.address(), name), number, Lineage.FIRST));
    TestCluster.await().until(() -> b.log().contains("has already been removed"));
    TestCluster.await().until(() -> b.standby().lacksWal());
    TestCluster.await().until(() -> b.standby().end().lsn().isBefore(a.primary().oldestWal()));
  }

  @Test
  void aStandbyThatStreamsLacksNothing() throws Exception {
    TestServer b = cluster.standby("b", a, cluster.number());
    assertThat(a.primary().oldestWal()).isNotEqualTo(Lsn.ZERO);
    assertThat(b.standby().end().lsn().isBefore(a.primary().oldestWal())).isFalse();
    TestCluster.await().until(() -> !b.standby().lacksWal());
  }

  /** A large copy takes hours, and the primary writes more WAL meanwhile than it keeps. */
  @Test
  void aCloneFindsTheWalThatWasWrittenSinceItBegan() throws Exception {
    TestServer b = cluster.server("b");
    b.does(new Clone(a.address(), 41));
    removeWal();
    b.does(new StartDetached());
    assertThat(a.sql(SLOTS)).isEqualTo("1");
    TestCluster.attach(b, a, cluster.number());
    TestCluster.await()
        .until(() -> {
          Object _ = b.facts();
          return a.sql(SLOTS).equals("0");
        });
  }

  /** Writes some files of WAL, and lets the server keep none of them for its standbys. */
  private void removeWal() throws SQLException {
    try (SuperuserSession session = a.session()) {
      session.execute("alter system set wal_keep_size = 0");
      session.execute("select pg_reload_conf()");
      for (int i = 0; i < FILES; i++) {
        session.execute("select pg_logical_emit_message(false, 'x', 'x')");
        session.execute("select pg_switch_wal()");
      }
      session.execute("checkpoint");
    }
  }
}
