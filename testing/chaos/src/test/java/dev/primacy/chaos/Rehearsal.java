package dev.primacy.chaos;

import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.PostgresBinaries;
import java.nio.file.Path;
import java.sql.SQLException;

/** The program that makes the tests' start-up caches. Its argument is an empty directory. */
final class Rehearsal {
  private static final int NODES = 3;

  private Rehearsal() {}

  public static void main(String[] args) throws SQLException {
    var _ = OwnNetwork.enter();
    StartupCacheTraining.run(
        new LocalClusterLayout.Spec(
            Path.of(args[0]),
            PostgresBinaries.find().orElseThrow(),
            OsUser.forTests(),
            NODES,
            false,
            LocalClusterLayout.Spec.ANY_NUMBER,
            false,
            LocalClusterLayout.MANAGERS),
        System.out::println);
    System.exit(0); // a library's thread may still run
  }
}
