package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The agent names a socket that a cleaner has deleted, and its remedy works. */
@ExtendWith(OrdinaryUser.class)
class MissingSocketIT {

  @Test
  void aStopBringsTheSocketBack() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      Files.delete(a.config.socketPath());
      Files.delete(Path.of(a.config.socketPath() + ".lock"));
      a.restartAgent();
      ServerWatch watch = new ServerWatch(a.config, "orders");
      TestCluster.await()
          .until(() -> {
            watch.check(a.facts(), a.details());
            return watch.findings().stream().anyMatch(f -> f.getRemedy().contains("pg_ctl stop"));
          });

      a.byHand().pgCtl("stop");
      TestCluster.await().until(() -> a.facts().server() instanceof ObservedServer.Down);
      a.does(new StartDetached());
      assertThat(a.config.socketPath()).exists();
    }
  }
}
