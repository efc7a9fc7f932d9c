package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.config.StandbyLimits;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the settings that the agent puts on the command line. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class ServerStarterIT {

  @Test
  void defaultLimitsAreNotRaisedAndAShutdownWaitsForTheStandbys() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.does(new LocalEffect.Stop());
      assertThat(
              StandbyLimits.computeRequired(
                  a.config, "another reason", Deadline.after(Duration.ofMinutes(1))))
          .isEmpty();

      if (a.config.readMajorVersion() >= 19) {
        a.parameter("wal_sender_shutdown_timeout", "0");
        a.does(new LocalEffect.StartDetached());
        assertThat(a.sql("show wal_sender_shutdown_timeout")).isEqualTo("-1");
      }
    }
  }
}
