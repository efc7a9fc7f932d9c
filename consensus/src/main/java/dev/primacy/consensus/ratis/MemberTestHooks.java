package dev.primacy.consensus.ratis;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.leadership.PortProbeResult;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * The parts of a Raft member that tests replace, to inject faults and to change timeouts: its port
 * probes, call interceptors and Ratis properties.
 */
interface MemberTestHooks {

  /** Interceptors for the calls of other members. */
  default List<ServerInterceptor> interceptors() {
    return List.of();
  }

  /** Tries to connect to the member's Raft port. */
  default PortProbeResult probePort(Member member) {
    return PortProbeResult.of(member);
  }

  /** The properties that Ratis is started with. */
  default RaftProperties buildProperties(RaftSettings settings) {
    return settings.toProperties();
  }
}
