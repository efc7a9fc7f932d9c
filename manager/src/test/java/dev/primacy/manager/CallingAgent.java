package dev.primacy.manager;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.KeptRecord;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.QueryActivity;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.TellRecord;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.time.MonoTime;
import dev.primacy.wire.OrderMapper;
import dev.primacy.wire.ReportEncoder;
import dev.primacy.wire.ReportMapper;
import dev.primacy.wire.ValueMapper;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** An agent that sends what the test wants, over a real stream. */
public final class CallingAgent {

  public static final RecordCopy RECORD = new RecordCopy("what it keeps");

  private static final int SOON = 10;

  private final List<Order> orders = new CopyOnWriteArrayList<>();
  private final ReportEncoder reports = new ReportEncoder();
  private final String node;
  private final long instance;
  private final ManagedChannel channel;
  private final StreamObserver<AgentMessage> requests;
  private final CompletableFuture<Refusal> refused = new CompletableFuture<>();

  public CallingAgent(int port, ClusterId cluster, String node, long instance) {
    this(port, InsecureChannelCredentials.create(), cluster, node, instance);
  }

  public CallingAgent(
      int port, ChannelCredentials credentials, ClusterId cluster, String node, long instance) {
    this.node = node;
    this.instance = instance;
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port, credentials).build();
    requests =
        AgentServiceGrpc.newStub(channel)
            .connect(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ManagerMessage message) {
                    if (message.hasOrder()) {
                      OrderMapper.read(message.getOrder()).ifPresent(orders::add);
                    }
                    if (message.hasInspect()) {
                      answer(message.getInspect());
                    }
                    if (message.hasTellRecord()) {
                      answer(message.getTellRecord());
                    }
                  }

                  @Override
                  public void onError(Throwable failure) {
                    Refusal.fromFailure(failure)
                        .ifPresentOrElse(
                            refused::complete, () -> refused.completeExceptionally(failure));
                    channel.shutdownNow();
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(
        AgentMessage.newBuilder()
            .setHello(
                Hello.newBuilder()
                    .setCluster(cluster.name())
                    .setNode(node)
                    .setInstance(instance)
                    .setSettings(
                        ValueMapper.write(NodeSettings.forAddress("host" + instance + ":5432")))
                    .setFeatureLevel(AllClusters.NEWEST_LEVEL))
            .build());
  }

  public void report(AgentMemory memory, LocalFacts facts) {
    AgentReport report =
        new AgentReport(
            new NodeId(node),
            NodeSettings.forAddress(node + ".example:5432"),
            new Incarnation(instance, facts.incarnation()),
            memory,
            facts,
            new MonoTime(0));
    requests.onNext(reports.encode(ReportMapper.write(report, ServerDetails.getDefaultInstance())));
  }

  public void report(CertificateStatus certificate) {
    requests.onNext(AgentMessage.newBuilder().setCertificate(certificate).build());
  }

  public void send(AgentMessage message) {
    requests.onNext(message);
  }

  private void answer(TellRecord question) {
    requests.onNext(
        AgentMessage.newBuilder()
            .setRecord(
                KeptRecord.newBuilder()
                    .setQuestion(question.getQuestion())
                    .setRecord(RECORD.text()))
            .build());
  }

  /** Answers that its server has no other activity. */
  private void answer(QueryActivity question) {
    requests.onNext(
        AgentMessage.newBuilder()
            .setInspected(
                ActivityFound.newBuilder()
                    .setQuestion(question.getQuestion())
                    .setFound(ServerActivity.getDefaultInstance()))
            .build());
  }

  /** Returns the refusal with which the manager ended the stream. */
  public Refusal refusal() {
    try {
      return refused.get(SOON, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("was not refused", e);
    }
  }

  public List<Order> orders() {
    return List.copyOf(orders);
  }

  public void hangUp() {
    channel.shutdownNow();
  }
}
