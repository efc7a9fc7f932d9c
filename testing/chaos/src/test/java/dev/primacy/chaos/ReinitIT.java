package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator requests that a healthy synchronous standby is cloned anew, while clients write. */
@Tag(RealCluster.SHARING)
class ReinitIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void aSynchronousStandbyIsClonedAndNoCommitWaits() throws SQLException, IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startPatientWriter();
    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    Path data =
        cluster.plan().nodes().stream()
            .filter(node -> node.id().equals(standby))
            .findFirst()
            .orElseThrow()
            .dataDir();
    Path mark = Files.writeString(data.resolve("base/of-the-old-data"), "");
    Run reinit =
        Run.of(cluster, "reinit", cluster.plan().cluster().name(), standby.name(), "--force");
    assertThat(reinit.out())
        .as("%s", reinit)
        .containsExactly(standby + " has a new copy, and streams again");
    assertThat(mark).doesNotExist();
    CLUSTER.requireAllRows(writer);
    assertThat(writer.gaps()).isEmpty();
  }
}
