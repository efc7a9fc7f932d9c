import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;

/** A follower loses an acknowledged snapshot in a power loss. Needs root. */
final class PowerLossEmptiesSnapshot extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("The power fails after the reply", () -> showsFault(false));
    control("the file system is synced first", () -> showsFault(true));
  }

  private boolean showsFault(boolean sync) throws Exception {
    try (Disk disk = new Disk();
        Cluster cluster = new Cluster()) {
      Server s1 = cluster.start("s1", "s1", cluster.group, disk.mountPoint, NO_ELECTION);
      disk.sync();
      var reply = s1.install("s2", 4, 99, cluster.configuration(4, 50, "s1", "s2", "s3"));
      await("the snapshot", () -> !s1.machine().applied.isEmpty());
      say("reply: %s, %s", reply, describeSnapshot(s1));

      if (sync) {
        disk.sync();
      }
      disk.losePower(cluster, "s1");

      Server restarted = cluster.start("s1", "s1", cluster.group, disk.mountPoint, NO_ELECTION);
      say("after the restart: %s", describeSnapshot(restarted));
      return reply == InstallSnapshotResult.SUCCESS
          && !restarted.machine().applied.equals(List.of("snapshot"));
    }
  }

  private static String describeSnapshot(Server server) {
    var snapshot = server.machine().getStateMachineStorage().getLatestSnapshot();
    if (snapshot == null) {
      return "no snapshot";
    }
    var file = snapshot.getFile().getPath().toFile();
    return "%s has %d bytes".formatted(file.getName(), file.length());
  }
}
