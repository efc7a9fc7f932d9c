package dev.primacy.manager.group;

import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.ShareProbesRequest;
import dev.primacy.api.v1.ShareProbesResponse;
import dev.primacy.consensus.Member;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.LoopbackServer;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class MembershipWatchTest {

  private static final ManagerId SELF = new ManagerId("m1");
  private static final Address UNUSED = new Address("127.0.0.1", 1);
  private static final Duration SOON = Duration.ofSeconds(30);

  private final List<StreamObserver<ShareProbesResponse>> streams = new CopyOnWriteArrayList<>();

  @Test
  void keepsAStreamForProbesOpenBeforeThereIsAnyProbe() throws IOException {
    Member self = new Member(SELF, 1, UNUSED.toString(), UNUSED.toString());
    JoinedGroup group = new JoinedGroup(new FakeLog(), self, new UUID(0, 0), List.of());
    try (LoopbackServer other = new LoopbackServer(new StreamRecorder());
        PeerManagers peers = new PeerManagers(settings(new Address("127.0.0.1", other.port())));
        MembershipWatch watch = new MembershipWatch(group, peers, _ -> {})) {
      watch.start();
      await().atMost(SOON).until(() -> streams.size() == 1);

      streams.getFirst().onError(Status.UNAVAILABLE.asException());
      await().atMost(SOON).until(() -> streams.size() == 2);
    }
  }

  private static ManagerSettings settings(Address other) {
    return new ManagerSettings(
        SELF,
        Path.of("unused"),
        List.of(
            new ManagerSettings.Peer(SELF, UNUSED, UNUSED, UNUSED),
            new ManagerSettings.Peer(new ManagerId("m2"), other, UNUSED, UNUSED)),
        Optional.empty());
  }

  private final class StreamRecorder extends ManagerServiceGrpc.ManagerServiceImplBase {
    @Override
    public StreamObserver<ShareProbesRequest> shareProbes(
        StreamObserver<ShareProbesResponse> answer) {
      streams.add(answer);
      return new StreamObserver<>() {
        @Override
        public void onNext(ShareProbesRequest shared) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
