package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** A listener that writes down what it hears. */
public final class Recorder<S> implements LogListener<S> {

  public final List<String> heard = new CopyOnWriteArrayList<>();
  public volatile @Nullable S state;
  public volatile long index = -1;
  public volatile OptionalLong leadsIn = OptionalLong.empty();
  volatile @Nullable S stateWhenItLed;
  public volatile Optional<ManagerId> leader = Optional.empty();
  public volatile Optional<String> failure = Optional.empty();

  @Override
  public void onApplied(S next, long at, long term) {
    state = next;
    index = at;
  }

  @Override
  public void onLeadershipGained(long term) {
    stateWhenItLed = state;
    leadsIn = OptionalLong.of(term);
    heard.add("leads " + term);
  }

  @Override
  public void onLeadershipLost() {
    leadsIn = OptionalLong.empty();
    heard.add("follows");
  }

  @Override
  public void onLeaderChanged(Optional<ManagerId> known) {
    leader = known;
    heard.add("leader " + known.map(ManagerId::name).orElse("nobody"));
  }

  @Override
  public void onFailure(String reason) {
    failure = Optional.of(reason);
    heard.add("failed");
  }
}
