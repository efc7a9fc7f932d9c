package dev.primacy.consensus.ratis;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.leadership.PortProbeResult;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.StateHashRequest;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * A network between members of one process that can be cut: nothing reaches or leaves a cut member.
 */
public final class Partition {

  private final Set<String> cut = ConcurrentHashMap.newKeySet();
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private final Set<String> cutLinks = ConcurrentHashMap.newKeySet();
  private final Map<String, CompletableFuture<Void>> stalls = new ConcurrentHashMap<>();
  private final Set<SocketAddress> entryConnections = ConcurrentHashMap.newKeySet();
  private final Set<SocketAddress> forgotten = ConcurrentHashMap.newKeySet();
  private final Map<String, String> settings = new ConcurrentHashMap<>();

  /** Replaces a setting of Ratis, for the members that start from now on. */
  void set(String key, String value) {
    settings.put(key, value);
  }

  /** Cuts only the calls that the one makes to the other. */
  void cutLink(String from, String to) {
    cutLinks.add(from + " to " + to);
  }

  /** From now on, the connections that have carried entries drop all messages in silence. */
  public void forgetEntryConnections() {
    forgotten.addAll(entryConnections);
  }

  /** Holds back all calls from and to this member. They arrive when it is healed. */
  void stall(String id) {
    stalls.putIfAbsent(id, new CompletableFuture<>());
  }

  void awaitEndOfStall(String id) {
    Optional.ofNullable(stalls.get(id)).ifPresent(CompletableFuture::join);
  }

  void endStalls() {
    stalls.values().forEach(stall -> stall.complete(null));
    stalls.clear();
  }

  public void cut(String id) {
    cut.add(id);
  }

  public void heal() {
    cut.clear();
    refused.clear();
    cutLinks.clear();
    endStalls();
  }

  /** From here on, a new connection from the one to the other is refused; the old ones go on. */
  public void refuse(String from, String to) {
    refused.add(from + " to " + to);
  }

  /** What lies around {@code self}. */
  public MemberTestHooks around(String self) {
    return new MemberTestHooks() {
      @Override
      public List<ServerInterceptor> interceptors() {
        return List.of(before(self));
      }

      @Override
      public RaftProperties buildProperties(RaftSettings ours) {
        RaftProperties properties = ours.toProperties();
        settings.forEach(properties::set);
        return properties;
      }

      @Override
      public PortProbeResult probePort(Member member) {
        return refused.contains(self + " to " + member.id())
            ? PortProbeResult.CLOSED
            : MemberTestHooks.super.probePort(member);
      }
    };
  }

  private ServerInterceptor before(String self) {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
          private boolean lost;

          @Override
          public void onMessage(Q message) {
            if (lost) {
              return;
            }
            SocketAddress connection =
                Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
            if (forgotten.contains(connection)) {
              call.request(1);
              return;
            }
            if (message instanceof AppendEntriesRequestProto append
                && append.getEntriesCount() > 0) {
              entryConnections.add(connection);
            }
            String sender = sender(message);
            awaitEndOfStall(self);
            awaitEndOfStall(sender);
            lost =
                cut.contains(self)
                    || cut.contains(sender)
                    || cutLinks.contains(sender + " to " + self);
            if (lost) {
              call.close(Status.UNAVAILABLE, new Metadata());
            } else {
              super.onMessage(message);
            }
          }

          @Override
          public void onHalfClose() {
            if (!lost) {
              super.onHalfClose();
            }
          }
        };
      }
    };
  }

  private static String sender(Object message) {
    String peer =
        switch (message) {
          case AppendEntriesRequestProto m -> peer(m.getServerRequest());
          case RequestVoteRequestProto m -> peer(m.getServerRequest());
          case InstallSnapshotRequestProto m -> peer(m.getServerRequest());
          case StartLeaderElectionRequestProto m -> peer(m.getServerRequest());
          case ReadIndexRequestProto m -> peer(m.getServerRequest());
          case LeaderCheckRequest m -> m.getAsker();
          case StateHashRequest m -> m.getAsker();
          default -> throw new IllegalStateException("who sent " + message.getClass() + "?");
        };
    return peer.substring(0, peer.lastIndexOf('.'));
  }

  private static String peer(RaftRpcRequestProto request) {
    return request.getRequestorId().toStringUtf8();
  }
}
