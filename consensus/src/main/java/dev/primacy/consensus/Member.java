package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A manager as a member of the Raft group.
 *
 * @param incarnation 1 for a first member. A manager that lost its directory has also lost its
 *     votes and acknowledged entries, so it returns as a new member with a higher number
 * @param address {@code host:port} of its Raft port. It never changes within an incarnation,
 *     because Ratis ignores a new address of a known member
 * @param api {@code host:port} of its gRPC port, where agents and clients find it. Ratis replicates
 *     it with the configuration of the group
 */
public record Member(ManagerId id, long incarnation, String address, String api) {

  private static final Pattern PEER = Pattern.compile("(.+)\\.([1-9][0-9]*)");

  public Member {
    if (incarnation < 1) {
      throw new IllegalArgumentException("incarnation " + incarnation + " of " + id);
    }
    if (address.lastIndexOf(':') < 1) {
      throw new IllegalArgumentException("address '" + address + "' is not host:port");
    }
  }

  /** Creates a member of a group that is being bootstrapped. */
  public static Member forBootstrap(ManagerId id, String address, String api) {
    return new Member(id, 1, address, api);
  }

  public static Member of(RaftPeer peer) {
    String api = peer.getClientAddress();
    return new Member(
        parseManagerId(peer.getId()),
        parseIncarnation(peer.getId()),
        peer.getAddress(),
        api == null ? "" : api);
  }

  public static ManagerId parseManagerId(RaftPeerId peer) {
    return new ManagerId(matchPeerId(peer).group(1));
  }

  static long parseIncarnation(RaftPeerId peer) {
    return Long.parseLong(matchPeerId(peer).group(2));
  }

  private static Matcher matchPeerId(RaftPeerId peer) {
    Matcher matcher = PEER.matcher(peer.toString());
    if (!matcher.matches()) {
      throw new IllegalArgumentException("peer '" + peer + "' is not of the form m1.1");
    }
    return matcher;
  }

  /** The member's id in Raft, such as {@code m2.1}. */
  public String peerId() {
    return id + "." + incarnation;
  }

  public String host() {
    String host = address.substring(0, address.lastIndexOf(':'));
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  public int port() {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  public RaftPeer toRaftPeer() {
    // Equal priorities: a member that returns does not take leadership over by itself.
    // Ratis itself does not use the client address: RaftPortSecurity refuses such clients.
    return RaftPeer.newBuilder()
        .setId(peerId())
        .setAddress(address)
        .setClientAddress(api.isEmpty() ? null : api)
        .setPriority(0)
        .build();
  }

  @Override
  public String toString() {
    return peerId() + "@" + address;
  }
}
