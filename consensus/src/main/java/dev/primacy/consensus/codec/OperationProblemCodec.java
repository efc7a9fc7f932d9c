package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.OperationProblem;
import dev.primacy.log.v1.DomainProto;
import java.util.Optional;

/**
 * Converts the problem of an operation to protobuf and back. It is a code with values; programs for
 * operators make the sentences.
 */
final class OperationProblemCodec {

  private OperationProblemCodec() {}

  static DomainProto.OperationProblem write(OperationProblem problem) {
    DomainProto.OperationProblem.Builder builder =
        DomainProto.OperationProblem.newBuilder()
            .setKind(LogEnums.PROBLEM.write(problem.kind()))
            .setBytes(problem.bytes())
            .setHeldUpBy(problem.heldUpBy());
    problem.verdict().map(LogEnums.VERDICT::write).ifPresent(builder::setVerdict);
    problem.nodes().forEach(node -> builder.addNodes(node.name()));
    return builder.build();
  }

  static OperationProblem read(DomainProto.OperationProblem problem) {
    boolean hasVerdict = problem.getVerdict() != DomainProto.Cause.Verdict.VERDICT_UNSPECIFIED;
    return new OperationProblem(
        LogEnums.PROBLEM.read(problem.getKind()),
        hasVerdict ? Optional.of(LogEnums.VERDICT.read(problem.getVerdict())) : Optional.empty(),
        problem.getBytes(),
        problem.getNodesList().stream().map(NodeId::new).toList(),
        problem.getHeldUpBy());
  }
}
