package dev.primacy.consensus.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.consensus.Member;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.NewerStateException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Names the Raft member and the Raft group to which a manager's directory belongs. Its file lies
 * outside Ratis' own directory, so that it survives the loss of that directory.
 *
 * @param members the group's first members, if this member took part in the bootstrap; empty for a
 *     member that joined later. Ratis' own files hold later changes
 * @param stage whether Ratis' directory has ever been complete
 */
public record MemberIdentity(Member self, UUID group, List<Member> members, Stage stage) {

  private static final String FORMAT = "1";

  /** How far the first start of this member has come. */
  enum Stage {
    FORMING,
    FORMED
  }

  public MemberIdentity {
    members = List.copyOf(members);
  }

  /**
   * Creates the identity of a member that bootstraps a group. All members compute the same group id
   * from the same configuration.
   *
   * @param founding a number that all first members know and that no other bootstrap used. It keeps
   *     out a member that returns from an earlier group with the same configuration
   */
  static MemberIdentity forNewGroup(Member self, List<Member> members, long founding) {
    String all =
        members.stream()
            .sorted(Comparator.comparing(Member::peerId))
            .map(Member::toString)
            .collect(Collectors.joining(","));
    UUID group = UUID.nameUUIDFromBytes(("primacy " + founding + " " + all).getBytes(UTF_8));
    return new MemberIdentity(self, group, members, Stage.FORMING);
  }

  /** Creates the identity of a member that joins an existing group. */
  static MemberIdentity forExistingGroup(Member self, UUID group) {
    return new MemberIdentity(self, group, List.of(), Stage.FORMING);
  }

  MemberIdentity withStageFormed() {
    return new MemberIdentity(self, group, members, Stage.FORMED);
  }

  public RaftGroup toRaftGroup() {
    return RaftGroup.valueOf(
        RaftGroupId.valueOf(group), members.stream().map(Member::toRaftPeer).toList());
  }

  void write(Path file) throws IOException {
    StringBuilder text = new StringBuilder();
    text.append(
        "# The manager that owns this directory. Never start a copy of the directory elsewhere.\n");
    appendLine(text, "format", FORMAT);
    appendLine(text, "manager", self.id().name());
    appendLine(text, "incarnation", self.incarnation());
    appendLine(text, "address", self.address());
    appendLine(text, "api", self.api());
    appendLine(text, "group", group);
    appendLine(text, "stage", stage);
    appendLine(text, "members", members.size());
    for (int i = 0; i < members.size(); i++) {
      appendLine(text, "member." + i + ".id", members.get(i).id());
      appendLine(text, "member." + i + ".incarnation", members.get(i).incarnation());
      appendLine(text, "member." + i + ".address", members.get(i).address());
      appendLine(text, "member." + i + ".api", members.get(i).api());
    }
    DurableFiles.write(file, text.toString());
  }

  private static void appendLine(StringBuilder text, String key, Object value) {
    text.append(key).append('=').append(value).append('\n');
  }

  static MemberIdentity read(Path file) throws IOException {
    Properties lines = new Properties();
    lines.load(new StringReader(Files.readString(file)));
    if (!FORMAT.equals(lines.getProperty("format"))) {
      if (lines.getProperty("format", "").matches("\\d+")) {
        throw new NewerStateException(
            file.toString(), "format " + lines.getProperty("format") + " is unknown");
      }
      throw new IOException(
          "format " + lines.getProperty("format") + " of " + file + " is unknown");
    }
    try {
      List<Member> members = new ArrayList<>();
      int count = Integer.parseInt(requireProperty(lines, "members"));
      for (int i = 0; i < count; i++) {
        members.add(parseMember(lines, "member." + i + ".id", "member." + i + "."));
      }
      return new MemberIdentity(
          parseMember(lines, "manager", ""),
          UUID.fromString(requireProperty(lines, "group")),
          members,
          Stage.valueOf(requireProperty(lines, "stage")));
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is damaged: " + e.getMessage(), e);
    }
  }

  private static Member parseMember(Properties lines, String idKey, String prefix) {
    return new Member(
        new ManagerId(requireProperty(lines, idKey)),
        Long.parseLong(requireProperty(lines, prefix + "incarnation")),
        requireProperty(lines, prefix + "address"),
        requireProperty(lines, prefix + "api"));
  }

  private static String requireProperty(Properties lines, String key) {
    String value = lines.getProperty(key);
    if (value == null) {
      throw new IllegalArgumentException("no " + key);
    }
    return value;
  }
}
