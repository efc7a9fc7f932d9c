package dev.primacy.consensus.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.UnknownFieldCheck;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.log.v1.CommandProto;
import dev.primacy.log.v1.StateProto;

/**
 * Applies committed log entries to the records of all clusters. It also encodes entries for the
 * log, and the records for snapshots.
 */
public final class ClusterStateMachine
    implements ReplicatedStateMachine<Entry, AllClusters, AllClusters.Outcome> {

  @Override
  public AllClusters initialState() {
    return AllClusters.NONE;
  }

  @Override
  public ReplicatedStateMachine.After<AllClusters, AllClusters.Outcome> apply(
      AllClusters states, Entry entry, long index) {
    AllClusters.Applied applied = states.apply(entry, index);
    return new ReplicatedStateMachine.After<>(applied.states(), applied.outcome());
  }

  @Override
  public int level() {
    return AllClusters.NEWEST_LEVEL;
  }

  @Override
  public int levelOf(Entry entry) {
    return EntryCodec.levelOf(entry);
  }

  @Override
  public boolean isEnabled(AllClusters states, Entry entry) {
    return entry.change() instanceof Entry.Change.RaiseFeatureLevel
        || levelOf(entry) <= states.levelInUse();
  }

  @Override
  public byte[] writeCommand(Entry entry) {
    return EntryCodec.write(entry).toByteArray();
  }

  @Override
  public Entry readCommand(byte[] command) throws UnreadableException {
    try {
      CommandProto.Entry entry = CommandProto.Entry.parseFrom(command);
      UnknownFieldCheck.requireKnown(entry);
      return EntryCodec.read(entry);
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new UnreadableException(
          "a command in the Raft log is not readable: " + e.getMessage(), e);
    }
  }

  @Override
  public byte[] writeState(AllClusters states) {
    return StateCodec.write(states).toByteArray();
  }

  @Override
  public AllClusters readState(byte[] state) throws UnreadableException {
    try {
      StateProto.AllClusters states = StateProto.AllClusters.parseFrom(state);
      UnknownFieldCheck.requireKnown(states);
      return StateCodec.read(states);
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new UnreadableException("a state is not readable: " + e.getMessage(), e);
    }
  }
}
