package dev.primacy.manager.group;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.HandOverRequest;
import dev.primacy.api.v1.HandOverResponse;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.operation.Switchover;
import dev.primacy.manager.rpc.CallerCheck;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves the primary away from a host that shuts down. */
public record HandoverHandler(Function<SwitchoverRequest, SwitchoverResponse> switchovers) {

  private static final Logger LOGGER = LoggerFactory.getLogger(HandoverHandler.class);

  public HandOverResponse handle(HandOverRequest request) {
    String agent = request.getCluster() + "/" + request.getNode();
    CallerCheck.currentCaller()
        .filter(caller -> !caller.name().equals(agent))
        .ifPresent(caller -> {
          throw Refusal.of(
                  Refusal.Reason.NOT_ALLOWED, caller + " may not move the primary from " + agent)
              .toException();
        });
    LOGGER
        .atInfo()
        .addKeyValue("cluster", request.getCluster())
        .log("the host of {} shuts down, and requests a switchover", request.getNode());
    SwitchoverResponse response =
        switchovers.apply(
            SwitchoverRequest.newBuilder()
                .setCluster(request.getCluster())
                .setFrom(request.getNode())
                // Otherwise a failover would follow, which would lose these slots too.
                .setLoseSlots(true)
                .setRequestedBy(Switchover.BY_SHUTDOWN + request.getNode())
                .build());
    return HandOverResponse.newBuilder()
        .addAllObstacles(
            response.getFindingsList().stream()
                .filter(finding -> !finding.getPassed())
                .map(SwitchoverFinding::getFound)
                .toList())
        .build();
  }
}
