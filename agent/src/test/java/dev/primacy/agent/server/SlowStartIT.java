package dev.primacy.agent.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.node.LocalEffect;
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
}
