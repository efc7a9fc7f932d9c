package dev.primacy.cli;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.LeaveGroupRequest;
import dev.primacy.api.v1.LeaveGroupResponse;
import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.RecoverClusterRequest;
import dev.primacy.api.v1.RecoverClusterResponse;
import dev.primacy.api.v1.RecoveryDoubt;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.ReplaceManagerRequest;
import dev.primacy.api.v1.ReplaceManagerResponse;
import dev.primacy.api.v1.StatusResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Stands for three managers: some have lost their directories, and only the agents still know the
 * cluster.
 */
public final class FakeRecovery extends RecoveryServiceGrpc.RecoveryServiceImplBase {

  private static final List<String> ALL = List.of("m1", "m2", "m3");

  private final Queue<Refusal> refusals = new ArrayDeque<>();
  private final Consumer<StatusResponse> statusListener;
  private final List<String> lost = new ArrayList<>();
  private boolean isRecordLost;
  private List<String> missing = List.of();

  /**
   * @param statusListener is told what the status is from now on
   */
  FakeRecovery(Consumer<StatusResponse> statusListener) {
    this.statusListener = statusListener;
  }

  public synchronized void lose(String... managers) {
    lost.addAll(List.of(managers));
    isRecordLost = lost.size() > 1;
    statusListener.accept(status());
  }

  /** The agents of these nodes do not answer, and may know more. */
  public synchronized void miss(String... nodes) {
    missing = List.of(nodes);
  }

  private StatusResponse status() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m3");
    boolean isLed = lost.size() < 2;
    for (String manager : ALL) {
      ManagerStatus.Builder one =
          status
              .addManagersBuilder()
              .setId(manager)
              .setAddress(manager + ".example:7400")
              .setVersion("0.1.0");
      if (lost.contains(manager)) {
        one.setRole(ManagerRole.MANAGER_ROLE_WAITING).setWaits("/data is empty");
      } else {
        boolean leads = isLed && manager.equals("m3");
        one.setRole(leads ? ManagerRole.MANAGER_ROLE_LEADER : ManagerRole.MANAGER_ROLE_FOLLOWER);
      }
    }
    if (isLed && isRecordLost) {
      status.addLost(LostCluster.newBuilder().setName("orders").addNodes("n1").addNodes("n2"));
    }
    return status.build();
  }

  private synchronized <T> void answer(StreamObserver<T> observer, T answer) {
    statusListener.accept(status());
    observer.onNext(answer);
    observer.onCompleted();
  }

  /** Refuses the next request for a replacement that no earlier call of this method refuses. */
  public synchronized void refuseOnce(Refusal.Reason reason, String message) {
    refusals.add(Refusal.of(reason, message));
  }

  @Override
  public synchronized void replaceManager(
      ReplaceManagerRequest request, StreamObserver<ReplaceManagerResponse> observer) {
    if (!refusals.isEmpty()) {
      observer.onError(refusals.remove().toException());
      return;
    }
    boolean begun = lost.remove(request.getManager());
    answer(
        observer,
        ReplaceManagerResponse.newBuilder()
            .setManager(request.getManager())
            .setTakesPart(!begun)
            .build());
  }

  @Override
  public synchronized void leaveGroup(
      LeaveGroupRequest request, StreamObserver<LeaveGroupResponse> observer) {
    List<String> members = ALL.stream().filter(m -> !lost.contains(m)).toList();
    if (!request.getDryRun()) {
      lost.clear();
    }
    answer(observer, LeaveGroupResponse.newBuilder().addAllMembers(members).build());
  }

  @Override
  public synchronized void recoverCluster(
      RecoverClusterRequest request, StreamObserver<RecoverClusterResponse> observer) {
    boolean possible = request.getGoneList().containsAll(missing);
    boolean done = possible && !request.getDryRun();
    isRecordLost &= !done;
    answer(
        observer,
        RecoverClusterResponse.newBuilder()
            .setCluster(request.getCluster())
            .setPrimary("n1")
            .setEpoch(4)
            .addAllHeard(List.of("n1", "n2"))
            .addAllMissing(missing)
            .setDoubt(
                missing.isEmpty()
                    ? RecoveryDoubt.RECOVERY_DOUBT_UNSPECIFIED
                    : RecoveryDoubt.RECOVERY_DOUBT_PRIMARY_REPLACEABLE)
            .setRecovered(done)
            .build());
  }
}
