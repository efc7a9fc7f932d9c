package dev.primacy.agent.loop;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.report.LocalFacts;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** A server whose long effects continue until the test releases them or they are given up. */
final class SlowServer implements LocalServer {

  private final AtomicReference<LocalFacts> facts;
  private final List<LocalEffect> begun = new CopyOnWriteArrayList<>();
  private final AtomicReference<CountDownLatch> end = new AtomicReference<>(new CountDownLatch(1));
  private final AtomicInteger observations = new AtomicInteger();
  private volatile boolean cancelled;
  private volatile boolean broken;

  SlowServer(LocalFacts facts) {
    this.facts = new AtomicReference<>(facts);
  }

  List<LocalEffect> begun() {
    return List.copyOf(begun);
  }

  int observations() {
    return observations.get();
  }

  void finds(LocalFacts next) {
    facts.set(next);
  }

  void letGo() {
    end.get().countDown();
  }

  /** Ends the effect in progress with an error. */
  void breaks() {
    broken = true;
    letGo();
  }

  @Override
  public LocalFacts observe() {
    observations.incrementAndGet();
    return facts.get();
  }

  @Override
  public boolean perform(LocalEffect effect) {
    if (!LongRunningEffects.includes(effect)) {
      return true;
    }
    begun.add(effect);
    try {
      end.get().await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (broken) {
      throw new StackOverflowError("in " + effect);
    }
    boolean done = !cancelled;
    cancelled = false;
    end.set(new CountDownLatch(1));
    return done;
  }

  @Override
  public void cancelEffect() {
    cancelled = true;
    letGo();
  }
}
