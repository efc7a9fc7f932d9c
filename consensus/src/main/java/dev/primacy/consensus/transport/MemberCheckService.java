package dev.primacy.consensus.transport;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import dev.primacy.raft.v1.StateHashRequest;
import dev.primacy.raft.v1.StateHashResponse;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.Marshaller;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;

/**
 * The gRPC service that answers whether this member, too, finds the leader's process gone, and
 * which hash its state has. It shares the Raft port.
 *
 * <p>Its stubs are written by hand, because they use the gRPC library inside Ratis, for which no
 * generator exists.
 */
public final class MemberCheckService {

  static final String SERVICE = "primacy.raft.v1.LeaderCheck";

  public static final MethodDescriptor<LeaderCheckRequest, LeaderCheckResponse> CHECK_LEADER =
      describeMethod("CheckLeader", LeaderCheckRequest.parser(), LeaderCheckResponse.parser());
  public static final MethodDescriptor<StateHashRequest, StateHashResponse> HASH_STATE =
      describeMethod("HashState", StateHashRequest.parser(), StateHashResponse.parser());

  private MemberCheckService() {}

  /** Creates the service from the functions that answer its two questions. */
  public static ServerServiceDefinition createService(
      Function<LeaderCheckRequest, LeaderCheckResponse> checkLeader,
      Function<StateHashRequest, StateHashResponse> hashState) {
    return ServerServiceDefinition.builder(SERVICE)
        .addMethod(CHECK_LEADER, toHandler(checkLeader))
        .addMethod(HASH_STATE, toHandler(hashState))
        .build();
  }

  private static <Q, R> ServerCallHandler<Q, R> toHandler(Function<Q, R> function) {
    return ServerCalls.asyncUnaryCall((question, answer) -> {
      answer.onNext(function.apply(question));
      answer.onCompleted();
    });
  }

  private static <Q extends MessageLite, R extends MessageLite>
      MethodDescriptor<Q, R> describeMethod(String name, Parser<Q> question, Parser<R> answer) {
    return MethodDescriptor.newBuilder(createMarshaller(question), createMarshaller(answer))
        .setType(MethodType.UNARY)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, name))
        .build();
  }

  private static <M extends MessageLite> Marshaller<M> createMarshaller(Parser<M> parser) {
    return new Marshaller<>() {
      @Override
      public InputStream stream(M message) {
        return message.toByteString().newInput();
      }

      @Override
      public M parse(InputStream stream) {
        try {
          return parser.parseFrom(stream);
        } catch (InvalidProtocolBufferException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }
}
