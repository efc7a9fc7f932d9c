package dev.primacy.fencing;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import dev.primacy.api.v1.AgentState;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.os.NewerStateException;
import dev.primacy.wire.AgentMemoryMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Converts an agent's saved state to and from text. The text has five lines: a title, the state in
 * words for operators, a number, the state as an {@link AgentState} in Base64, and a checksum.
 *
 * <p>Protobuf's own text format would be one line fewer, but its first use takes more than 0.1 s of
 * CPU time.
 */
final class AgentStateText {

  private static final String TITLE =
      "The state of a Primacy agent. If this file is edited, it counts as damaged.";
  private static final int LINES = 5;
  private static final int NUMBER = 2;
  private static final int STATE = 3;

  private static final Parser<AgentState> KNOWN_FIELDS =
      DiscardUnknownFieldsParser.wrap(AgentState.parser());

  private AgentStateText() {}

  /**
   * Returns the text.
   *
   * @param number counts the saves, so that the newer of two texts is known
   */
  static String format(long number, AgentMemory memory, ClusterId cluster, NodeId node) {
    byte[] state = AgentMemoryMapper.write(memory, cluster, node).toByteArray();
    String body =
        String.join(
            "\n",
            TITLE,
            cluster + "/" + node + ": " + memory,
            Long.toString(number),
            Base64.getEncoder().encodeToString(state),
            "");
    return body + computeChecksum(body);
  }

  /** Returns the text's number; 0 if the text is damaged or empty. */
  static long parseSequenceNumber(String text) {
    List<String> lines = text.lines().toList();
    return lines.size() == LINES && isIntact(text) ? Long.parseLong(lines.get(NUMBER)) : 0;
  }

  /**
   * Throws if the text has a correct checksum but an unknown layout. Such a text is not damaged, so
   * it must not be overwritten.
   */
  static void requireKnownLayout(String text) throws NewerStateException {
    if (isIntact(text) && text.lines().count() != LINES) {
      throw new NewerStateException("the agent's state file", "its layout is unknown");
    }
  }

  private static boolean isIntact(String text) {
    int lastLine = text.lastIndexOf('\n') + 1;
    return text.substring(lastLine).equals(computeChecksum(text.substring(0, lastLine)));
  }

  /**
   * Parses a text that is not damaged.
   *
   * @throws IOException if it is of another agent or a newer version
   */
  static AgentMemory parse(String text, ClusterId cluster, NodeId node) throws IOException {
    byte[] bytes = Base64.getDecoder().decode(text.lines().toList().get(STATE));
    AgentState state = AgentState.parseFrom(bytes);
    requireOwner(state, cluster, node);
    Optional<AgentMemory> memory = AgentMemoryMapper.read(state);
    if (memory.isEmpty() || !state.equals(KNOWN_FIELDS.parseFrom(bytes))) {
      throw new NewerStateException("the agent's state file", "it has an unknown field or value");
    }
    return memory.get();
  }

  private static void requireOwner(AgentState state, ClusterId cluster, NodeId node)
      throws IOException {
    String owner = state.getCluster() + "/" + state.getNode();
    if (!owner.equals(cluster + "/" + node)) {
      String advice =
          state.getCluster().equals(cluster.name())
              ? ("If this host is a copy of %1$s, give this agent an empty state_dir. If you have renamed the node, set agent.node back to %1$s, and start the agent."
                      + " Then remove the node under its old name, delete promise.1 and promise.2 in agent.state_dir, issue a certificate for the new name, and clone the node again."
                      + " For all steps, see /usr/share/primacy/docs/guides/hosts.md#give-a-node-a-new-name")
                  .formatted(state.getNode())
              : "Correct agent.cluster, or give this agent its own state_dir";
      throw new IOException(
          "the state file belongs to %s, not to %s/%s, so this agent has changed nothing. %s"
              .formatted(owner, cluster, node, advice));
    }
  }

  private static String computeChecksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return "crc32c=%08x".formatted(crc.getValue());
  }
}
