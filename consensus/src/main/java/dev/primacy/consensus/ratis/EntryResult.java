package dev.primacy.consensus.ratis;

import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The result of one entry, which the state machine returns through Ratis to the submitter in the
 * same process.
 *
 * @param term the term in which the entry was proposed
 */
record EntryResult(long term, Result result) implements Message {

  sealed interface Result {

    record Done(Object result) implements Result {}

    record Failed() implements Result {}

    record Outdated() implements Result {}
  }

  /** Empty, because the receipt never leaves this process. */
  @Override
  public ByteString getContent() {
    return ByteString.EMPTY;
  }
}
