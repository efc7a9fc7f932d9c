package dev.primacy.manager.peers;

import dev.primacy.api.PriorityCaller;
import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.ForwardRequest;
import dev.primacy.api.v1.ForwardResponse;
import dev.primacy.api.v1.JoinRequest;
import dev.primacy.api.v1.JoinResponse;
import dev.primacy.api.v1.LeaveRequest;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.PingRequest;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.ShareProbesRequest;
import dev.primacy.api.v1.ShareProbesResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.config.OtherManagers;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Connects this manager to the other managers, and makes its calls to them. */
public final class PeerManagers implements AutoCloseable {

  private static final long MIN_PING_TIMEOUT_MILLIS = 300;
  // A status waits this long for a silent manager.
  private static final long MAX_PING_TIMEOUT_MILLIS = 1_000;
  private static final long STATUS_MILLIS = MAX_PING_TIMEOUT_MILLIS + 500;
  private static final long FLEET_STATUS_MILLIS = 5_000;
  private static final long START_MILLIS = 5_000;
  private static final long FORWARD_MILLIS = 15_000;
  private static final long JOIN_MILLIS = 10_000;
  private static final int SILENCE_MILLIS = 3_000;

  private final ManagerId self;
  private final long pingMillis;
  private final ChannelCredentials credentials;
  private final OtherManagers configured;
  private final ManagerDisks disks;

  // Guarded by this.
  private final Map<Address, ManagedChannel> channels = new HashMap<>();
  private final Map<Address, StreamObserver<ShareProbesRequest>> probes = new HashMap<>();
  private boolean isClosed;
  private volatile OtherManagers others;
  // The group to which this manager belongs; empty until it does.
  private volatile String group = "";

  public PeerManagers(ManagerSettings settings) {
    self = settings.id();
    pingMillis =
        Math.clamp(
            settings.electionTimeout().toMillis() / 3,
            MIN_PING_TIMEOUT_MILLIS,
            MAX_PING_TIMEOUT_MILLIS);
    credentials = PriorityCaller.createChannelCredentials(settings.tls());
    configured = OtherManagers.fromConfiguration(settings);
    others = configured;
    disks = new ManagerDisks(settings);
  }

  public ManagerDisks disks() {
    return disks;
  }

  /** Connects to the members of the group from now on, instead of those in the configuration. */
  public void useGroupMembers(JoinedGroup membership) {
    LogStatus status = membership.log().status();
    if (status.alive() && !status.members().isEmpty()) {
      group = membership.group().toString();
      replace(OtherManagers.fromGroupMembers(status, self, configured));
    }
  }

  private synchronized void replace(OtherManagers next) {
    if (others.equals(next)) {
      return;
    }
    others = next;
    channels
        .entrySet()
        .removeIf(channel -> {
          boolean left =
              next.addresses().values().stream().noneMatch(all -> all.contains(channel.getKey()));
          if (left) {
            channel.getValue().shutdownNow();
          }
          return left;
        });
  }

  /** Returns the other managers that this one knows. */
  public OtherManagers others() {
    return others;
  }

  /** Returns for each other manager whether a connection to it is open. This sends nothing. */
  public synchronized SortedMap<ManagerId, Boolean> readConnectionStates() {
    SortedMap<ManagerId, Boolean> open = new TreeMap<>();
    others
        .addresses()
        .forEach((manager, addresses) ->
            open.put(
                manager,
                addresses.stream()
                    .map(channels::get)
                    .anyMatch(c -> c != null && c.getState(false) == ConnectivityState.READY)));
    return open;
  }

  /** Returns the number of all managers, including this one. */
  public int countManagers() {
    return others.addresses().size() + 1;
  }

  /**
   * Asks all other managers for their status. Empty for a manager that does not answer within a
   * third of a second, or up to a second if the election timeout is set for slow hosts.
   */
  public SortedMap<ManagerId, Optional<PingResponse>> ping() {
    return ping(0);
  }

  /**
   * Asks all other managers for their status, and tells them whether this manager waits to form a
   * new group. If they name managers or addresses that this one did not know, it asks again.
   *
   * @param instance a number that differs with each start of this process; 0 if it does not wait to
   *     form a group
   */
  public SortedMap<ManagerId, Optional<PingResponse>> ping(long instance) {
    OtherManagers asked = others;
    SortedMap<ManagerId, Optional<PingResponse>> answers = ping(asked, instance);
    // An address may by now belong to another installation, with a group of its own.
    OtherManagers all =
        asked.withReportedMembers(
            self,
            answers.values().stream()
                .flatMap(Optional::stream)
                .filter(answer -> group.isEmpty() || answer.getGroup().equals(group))
                .toList());
    if (all.equals(asked)) {
      return answers;
    }
    replace(all);
    return ping(all, instance);
  }

  private SortedMap<ManagerId, Optional<PingResponse>> ping(OtherManagers all, long instance) {
    SortedMap<ManagerId, Optional<PingResponse>> answers = new TreeMap<>();
    List<Thread> asking = new ArrayList<>();
    all.addresses()
        .forEach((manager, addresses) ->
            asking.add(
                Thread.ofVirtual()
                    .name("ping")
                    .start(() -> {
                      Optional<PingResponse> answer = ping(manager, addresses, instance);
                      synchronized (answers) {
                        answers.put(manager, answer);
                      }
                    })));
    try {
      for (Thread thread : asking) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (answers) {
      return new TreeMap<>(answers);
    }
  }

  private Optional<PingResponse> ping(ManagerId manager, List<Address> addresses, long instance) {
    for (Address address : addresses) {
      // After a move, another manager may use the address.
      Optional<PingResponse> answer =
          ping(address, instance).filter(a -> a.getManager().equals(manager.name()));
      answer.filter(PingResponse::hasDisk).ifPresent(a -> disks.record(manager, a.getDisk()));
      if (answer.isPresent()) {
        synchronized (this) {
          others = others.withPreferredAddress(manager, address);
        }
        return answer;
      }
    }
    return Optional.empty();
  }

  /**
   * Asks the manager at this address for its status. It may just be starting, so this waits for a
   * few seconds. Empty if none answers.
   */
  public Optional<PingResponse> awaitPing(Address address) {
    try {
      return Optional.of(
          ManagerServiceGrpc.newBlockingStub(getOrOpenChannel(address))
              .withWaitForReady()
              .withDeadlineAfter(START_MILLIS, TimeUnit.MILLISECONDS)
              .ping(PingRequest.newBuilder().setFrom(self.name()).build()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  private Optional<PingResponse> ping(Address address, long instance) {
    try {
      ManagedChannel channel = getOrOpenChannel(address);
      channel.resetConnectBackoff();
      return Optional.of(
          ManagerServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(pingMillis, TimeUnit.MILLISECONDS)
              .ping(PingRequest.newBuilder().setFrom(self.name()).setInstance(instance).build()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Forwards a request to the leader.
   *
   * @throws io.grpc.StatusRuntimeException if the leader refuses it, or does not answer
   */
  public ForwardResponse forward(ManagerId leader, ForwardRequest request) {
    return ManagerServiceGrpc.newBlockingStub(channelOf(leader))
        .withDeadlineAfter(FORWARD_MILLIS, TimeUnit.MILLISECONDS)
        .forward(request);
  }

  /** Asks another manager for a status; empty if it gives none soon. */
  public Optional<StatusResponse> fetchStatus(ManagerId manager, StatusRequest request) {
    try {
      return Optional.of(
          OperatorServiceGrpc.newBlockingStub(channelOf(manager))
              .withDeadlineAfter(
                  request.getCluster().isEmpty() ? FLEET_STATUS_MILLIS : STATUS_MILLIS,
                  TimeUnit.MILLISECONDS)
              .status(request));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Asks a manager without a group to become a new member of this manager's group. Returns once
   * that manager can receive the log.
   *
   * @throws io.grpc.StatusRuntimeException if it refuses, or does not answer
   */
  public JoinResponse requestJoin(Address newcomer, JoinRequest request) {
    return ManagerServiceGrpc.newBlockingStub(getOrOpenChannel(newcomer))
        .withDeadlineAfter(JOIN_MILLIS, TimeUnit.MILLISECONDS)
        .join(request);
  }

  /**
   * Asks a manager to set aside its data of a lost group, so that a new group can begin.
   *
   * @throws io.grpc.StatusRuntimeException if it refuses, or does not answer
   */
  public void requestLeave(ManagerId manager) {
    var _ =
        ManagerServiceGrpc.newBlockingStub(channelOf(manager))
            .withDeadlineAfter(FORWARD_MILLIS, TimeUnit.MILLISECONDS)
            .leave(LeaveRequest.getDefaultInstance());
  }

  /**
   * Sends a request that changes nothing to all other managers at once. The answer is empty for a
   * manager that is not connected, or gives none in time.
   */
  public <Q, A> SortedMap<ManagerId, Optional<A>> askEach(
      MethodDescriptor<Q, A> method, Q request) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(SILENCE_MILLIS, TimeUnit.MILLISECONDS);
    SortedMap<ManagerId, Optional<A>> answers = new ConcurrentSkipListMap<>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      readConnectionStates()
          .forEach((manager, open) -> {
            answers.put(manager, Optional.empty());
            if (open) {
              threads.execute(() -> {
                try {
                  answers.put(
                      manager,
                      Optional.of(
                          ClientCalls.blockingUnaryCall(
                              channelOf(manager), method, options, request)));
                } catch (StatusRuntimeException e) {
                  // The answer of the manager that was asked stays empty.
                }
              });
            }
          });
    }
    return answers;
  }

  private ManagedChannel channelOf(ManagerId manager) {
    return getOrOpenChannel(
        others
            .findAddress(manager)
            .orElseThrow(() ->
                Status.UNAVAILABLE
                    .withDescription("no address of " + manager + " is known")
                    .asRuntimeException()));
  }

  private synchronized ManagedChannel getOrOpenChannel(Address address) {
    return channels.computeIfAbsent(
        address,
        _ ->
            NettyChannelBuilder.forAddress(address.host(), address.port(), credentials)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, TcpLimits.CONNECT_TIMEOUT_MILLIS)
                .keepAliveTime(TcpLimits.PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(TcpLimits.PEER_PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .build());
  }

  /**
   * Sends the result of a probe to all other managers. A manager that misses it relies on its own
   * probes.
   */
  public synchronized void shareProbe(ShareProbesRequest shared) {
    openProbeStreams().forEach(stream -> stream.onNext(shared));
  }

  /**
   * Opens the streams for {@link #shareProbe} that are not open. A failover must not need a new
   * connection, because the subscribers of a lost manager crowd the other ports at that moment.
   */
  public synchronized void keepConnected() {
    if (!isClosed) {
      var _ = openProbeStreams();
    }
  }

  private List<StreamObserver<ShareProbesRequest>> openProbeStreams() {
    return others.addresses().keySet().stream()
        .flatMap(manager -> others.findAddress(manager).stream())
        .map(this::openProbeStream)
        .toList();
  }

  private StreamObserver<ShareProbesRequest> openProbeStream(Address address) {
    StreamObserver<ShareProbesRequest> open = probes.get(address);
    if (open != null) {
      return open;
    }
    ManagedChannel channel = getOrOpenChannel(address);
    // Reconnect without backoff, because a manager that was down may be needed as an observer right
    // now.
    channel.resetConnectBackoff();
    StreamObserver<ShareProbesRequest> opened =
        ManagerServiceGrpc.newStub(channel).shareProbes(new Ended(address));
    probes.put(address, opened);
    return opened;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    disks.close();
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  private final class Ended implements StreamObserver<ShareProbesResponse> {
    private final Address address;

    Ended(Address address) {
      this.address = address;
    }

    @Override
    public void onNext(ShareProbesResponse response) {}

    @Override
    public void onError(Throwable failure) {
      forget();
    }

    @Override
    public void onCompleted() {
      forget();
    }

    private void forget() {
      synchronized (PeerManagers.this) {
        probes.remove(address);
      }
    }
  }
}
