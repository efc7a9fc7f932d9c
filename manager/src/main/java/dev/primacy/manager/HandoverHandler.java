package dev.primacy.manager;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.HandOverRequest;
import dev.primacy.api.v1.HandOverResponse;
import dev.primacy.api.v1.HandoverServiceGrpc;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.cluster.Switchover;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/** Moves the primary away from a host that shuts down. */
final class HandoverHandler extends HandoverServiceGrpc.HandoverServiceImplBase {

  private final Function<SwitchoverRequest, SwitchoverResponse> switchovers;

  HandoverHandler(Function<SwitchoverRequest, SwitchoverResponse> switchovers) {
    this.switchovers = switchovers;
  }

  @Override
  public void handOver(HandOverRequest request, StreamObserver<HandOverResponse> answer) {
    try {
      answer.onNext(order(request));
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }

  private HandOverResponse order(HandOverRequest request) {
    String agent = request.getCluster() + "/" + request.getNode();
    CallerCheck.caller()
        .filter(caller -> !caller.name().equals(agent))
        .ifPresent(caller -> {
          throw Refusal.of(
                  Refusal.Reason.NOT_ALLOWED, caller + " may not move the primary from " + agent)
              .toException();
        });
    SwitchoverResponse ordered =
        switchovers.apply(
            SwitchoverRequest.newBuilder()
                .setCluster(request.getCluster())
                .setFrom(request.getNode())
                .setRequestedBy(Switchover.BY_SHUTDOWN + request.getNode())
                .build());
    return HandOverResponse.newBuilder()
        .addAllHindrances(
            ordered.getFindingsList().stream()
                .filter(finding -> !finding.getPassed())
                .map(SwitchoverFinding::getFound)
                .toList())
        .build();
  }
}
