package dev.primacy.wire;

import dev.primacy.api.v1.Pause;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Converts pauses to protobuf and back. */
public final class PauseMapper {
  private PauseMapper() {}

  public static List<Pause> write(Pauses pauses) {
    List<Pause> all = new ArrayList<>();
    pauses.cluster().ifPresent(pause -> all.add(write(Optional.empty(), pause)));
    pauses.nodes().forEach((node, pause) -> all.add(write(Optional.of(node), pause)));
    return all;
  }

  public static Pause write(Optional<NodeId> node, Pauses.Pause pause) {
    Pause.Builder builder =
        Pause.newBuilder()
            .setNode(node.map(NodeId::name).orElse(""))
            .setRequestedBy(pause.requestedBy())
            .setReason(pause.reason())
            .setSinceMillis(pause.sinceMillis());
    pause.untilMillis().ifPresent(builder::setUntilMillis);
    return builder.build();
  }

  public static Pauses read(List<Pause> all, long resumedAt) {
    TreeMap<NodeId, Pauses.Pause> nodes = new TreeMap<>();
    all.forEach(pause -> readNode(pause).ifPresent(node -> nodes.put(node, read(pause))));
    return new Pauses(
        all.stream().filter(p -> readNode(p).isEmpty()).findFirst().map(PauseMapper::read),
        nodes,
        resumedAt);
  }

  public static Pauses.Pause read(Pause pause) {
    return new Pauses.Pause(
        pause.getRequestedBy(),
        pause.getReason(),
        pause.getSinceMillis(),
        pause.hasUntilMillis() ? OptionalLong.of(pause.getUntilMillis()) : OptionalLong.empty());
  }

  public static Optional<NodeId> readNode(Pause pause) {
    return Optional.of(pause.getNode()).filter(name -> !name.isEmpty()).map(NodeId::new);
  }
}
