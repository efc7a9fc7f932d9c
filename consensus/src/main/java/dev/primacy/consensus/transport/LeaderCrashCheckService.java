package dev.primacy.consensus.transport;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.Marshaller;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;

/**
 * The gRPC service that answers whether this member, too, finds the leader's process gone. It
 * shares the Raft port.
 *
 * <p>Its stubs are written by hand, because they use the gRPC library inside Ratis, for which no
 * generator exists.
 */
public final class LeaderCrashCheckService {

  static final String SERVICE = "primacy.raft.v1.LeaderCheck";

  public static final MethodDescriptor<LeaderCheckRequest, LeaderCheckResponse> CHECK_LEADER =
      MethodDescriptor.<LeaderCheckRequest, LeaderCheckResponse>newBuilder()
          .setType(MethodType.UNARY)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "CheckLeader"))
          .setRequestMarshaller(createMarshaller(LeaderCheckRequest.parser()))
          .setResponseMarshaller(createMarshaller(LeaderCheckResponse.parser()))
          .build();

  private LeaderCrashCheckService() {}

  public static ServerServiceDefinition createService(
      Function<LeaderCheckRequest, LeaderCheckResponse> checkLeader) {
    return ServerServiceDefinition.builder(SERVICE)
        .addMethod(
            CHECK_LEADER,
            ServerCalls.asyncUnaryCall((question, answer) -> {
              answer.onNext(checkLeader.apply(question));
              answer.onCompleted();
            }))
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
