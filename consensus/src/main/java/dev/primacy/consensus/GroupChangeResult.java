package dev.primacy.consensus;

/** The result of one attempt to change the members of the Raft group, or its leader. */
public sealed interface GroupChangeResult {

  /** The old and the new members have committed the change, or the other manager leads now. */
  record Done() implements GroupChangeResult {}

  /**
   * The change failed, or its outcome is unknown and it may still happen.
   *
   * @param reason explanation for people
   */
  record Failed(String reason) implements GroupChangeResult {}
}
