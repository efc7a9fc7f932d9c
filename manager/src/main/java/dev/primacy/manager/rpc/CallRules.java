package dev.primacy.manager.rpc;

import com.google.protobuf.DescriptorProtos.MethodOptions;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.Caller;
import dev.primacy.api.v1.OptionsProto;
import dev.primacy.tls.CertificateRole;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a manager treats the calls of one rpc, as the rpc declares it with the options of {@code
 * options.proto}.
 *
 * @param allowed the roles that may call it; none if the rpc names none
 * @param onLeader whether only the leader serves it
 * @param isAudited whether operators can change something with it
 * @param scope how it is kept within the clusters to which a certificate is limited
 * @param readers what a read-only certificate may do with it
 */
record CallRules(
    Set<CertificateRole> allowed,
    boolean onLeader,
    boolean isAudited,
    Scope scope,
    Readers readers) {

  enum Scope {
    /** It concerns the managers, or does not say what it concerns. */
    ALL_CLUSTERS,
    /** Each request names the cluster that it concerns. */
    NAMED_CLUSTER,
    /** It concerns no cluster, or it is an agent's stream, which is bound to a single node. */
    UNCHECKED
  }

  enum Readers {
    NEVER,
    DRY_RUN,
    ALWAYS
  }

  // These services come with gRPC, so they cannot have our options.
  private static final Map<String, Set<CertificateRole>> STANDARD_SERVICES =
      Map.of(
          HealthGrpc.SERVICE_NAME, Set.of(CertificateRole.values()),
          ServerReflectionGrpc.SERVICE_NAME, Set.of(CertificateRole.OPERATOR));

  static CallRules of(MethodDescriptor<?, ?> method) {
    Set<CertificateRole> standard = STANDARD_SERVICES.get(String.valueOf(method.getServiceName()));
    if (standard != null) {
      return new CallRules(standard, false, false, Scope.UNCHECKED, Readers.ALWAYS);
    }
    MethodOptions options =
        method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
            ? schema.getMethodDescriptor().getOptions()
            : MethodOptions.getDefaultInstance();
    List<Caller> callers = options.getExtension(OptionsProto.allow);
    boolean onlyReads =
        options.getIdempotencyLevel() == MethodOptions.IdempotencyLevel.NO_SIDE_EFFECTS;
    Scope scope =
        options.getExtension(OptionsProto.withinCluster) ? Scope.NAMED_CLUSTER : Scope.ALL_CLUSTERS;
    Readers readers = onlyReads ? Readers.ALWAYS : Readers.DRY_RUN;
    return new CallRules(
        Stream.of(CertificateRole.values())
            .filter(role -> callers.contains(toCaller(role)))
            .collect(Collectors.toUnmodifiableSet()),
        options.getExtension(OptionsProto.onLeader),
        callers.contains(Caller.CALLER_OPERATOR) && !onlyReads,
        method.getFullMethodName().equals(AgentServiceGrpc.getConnectMethod().getFullMethodName())
            ? Scope.UNCHECKED
            : scope,
        options.getExtension(OptionsProto.forReaders) ? readers : Readers.NEVER);
  }

  private static Caller toCaller(CertificateRole role) {
    return switch (role) {
      case MANAGER -> Caller.CALLER_MANAGER;
      case AGENT -> Caller.CALLER_AGENT;
      case OPERATOR -> Caller.CALLER_OPERATOR;
      case CLIENT -> Caller.CALLER_CLIENT;
    };
  }
}
