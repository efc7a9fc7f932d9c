package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.process.Postmaster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a start that takes longer than one attempt of a short effect. */
@ExtendWith(OrdinaryUser.class)
class SlowStartIT extends RejoinFixture {

  @Test
  void aStartWhoseProcessRunsIsWaitedFor() throws Exception {
    a.does(new LocalEffect.Stop());
    a.restartAgent(
        parted.withProgram(
            "postgres", "case \"$*\" in *fsync*) sleep 2.2 ;; esac; exec \"$REAL\" \"$@\""));

    a.does(new LocalEffect.StartDetached());

    assertThat(a.sql("select pg_is_in_recovery()")).isEqualTo("t");
  }

  @Test
  void aStartDoesNotWaitForAServerThatHasEndedMeanwhile() throws Exception {
    a.does(new LocalEffect.StartDetached());
    int checkpointer =
        Integer.parseInt(
            a.sql("select pid from pg_stat_activity where backend_type = 'checkpointer'"));
    Libc.kill(checkpointer, Libc.SIGSTOP); // holds the shutdown up
    Libc.kill(a.postmaster(), Libc.SIGINT);
    TestCluster.await()
        .until(() -> !Postmaster.of(a.config.dataDir()).orElseThrow().acceptsSessions());
    Thread start =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              var _ = a.local.perform(new LocalEffect.StartDetached());
            });
    TestCluster.await().until(() -> start.getState() == Thread.State.TIMED_WAITING);

    Libc.kill(checkpointer, Libc.SIGCONT);

    assertThat(start.join(TestServer.WAIT_TIMEOUT)).as("the attempt has ended").isTrue();
  }
}
