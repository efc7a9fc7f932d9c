package dev.primacy.consensus.ratis;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.UnreadableException;
import java.util.function.Consumer;

/**
 * A state machine whose state depends on every command and on their order.
 *
 * @param watcher gets each command on the thread that applies it, and may hold that thread up
 */
record WatchedMachine(Consumer<Application> watcher)
    implements ReplicatedStateMachine<Long, Long, Boolean> {

  private static final CounterMachine FORMAT = CounterMachine.RIGHT;

  /** A command, with its place in the log and the state that it met. */
  record Application(long index, long before, long command) {
    long computeState() {
      return 31 * before + command;
    }
  }

  @Override
  public After<Long, Boolean> apply(Long state, Long command, long index) {
    Application application = new Application(index, state, command);
    watcher.accept(application);
    return new After<>(application.computeState(), true);
  }

  @Override
  public Long initialState() {
    return 0L;
  }

  @Override
  public int level() {
    return 1;
  }

  @Override
  public int levelOf(Long command) {
    return 1;
  }

  @Override
  public boolean isEnabled(Long state, Long command) {
    return true;
  }

  @Override
  public byte[] writeCommand(Long command) {
    return FORMAT.writeCommand(command);
  }

  @Override
  public Long readCommand(byte[] command) throws UnreadableException {
    return FORMAT.readCommand(command);
  }

  @Override
  public byte[] writeState(Long state) {
    return FORMAT.writeState(state);
  }

  @Override
  public Long readState(byte[] state) throws UnreadableException {
    return FORMAT.readState(state);
  }
}
