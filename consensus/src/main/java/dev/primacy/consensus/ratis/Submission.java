package dev.primacy.consensus.ratis;

import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * One entry on its way into the log. It remembers whether Ratis took it: a former leader gives the
 * same answer for an entry that it never took and for one that a successor may still commit.
 */
final class Submission implements Message {

  private final ByteString content;
  private volatile boolean entered;

  Submission(byte[] entry) {
    content = UnsafeByteOperations.unsafeWrap(entry);
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  void markAppended() {
    entered = true;
  }

  boolean wasAppended() {
    return entered;
  }
}
