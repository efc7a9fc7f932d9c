package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.observation.ProbeResult.Answer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ProberTest {

  private static final Address ONE = new Address("127.0.0.1", 1);
  private static final Address TWO = new Address("127.0.0.1", 2);
  private static final ManagerId M1 = new ManagerId("m1");

  @Test
  void saysWhatItSawAndWhoSawIt() {
    List<dev.primacy.core.observation.ProbeResult> seen = new CopyOnWriteArrayList<>();
    new Prober(M1, (_, _) -> Optional.of(Answer.REFUSED))
        .probe(ONE, ConnectionProbe.DEFAULT, seen::add);
    await().until(() -> seen.size() == 1);
    assertThat(seen.getFirst().observer()).isEqualTo(M1);
    assertThat(seen.getFirst().answer()).isEqualTo(Answer.REFUSED);
  }

  @Test
  void aServerBeyondTheLimitGetsItsTurn() {
    Semaphore ends = new Semaphore(0);
    List<Address> begun = new CopyOnWriteArrayList<>();
    Prober prober =
        new Prober(
            M1,
            (_, address) -> {
              begun.add(address);
              ends.acquireUninterruptibly();
              return Optional.of(Answer.MUTE);
            });
    for (int i = 0; i < Prober.MAX_CONCURRENT; i++) {
      prober.probe(new Address("127.0.0.1", 1000 + i), ConnectionProbe.DEFAULT, _ -> {});
    }
    await().until(() -> begun.size() == Prober.MAX_CONCURRENT);
    prober.probe(ONE, ConnectionProbe.DEFAULT, _ -> {});

    ends.release();

    await().until(() -> begun.contains(ONE));
    ends.release(Prober.MAX_CONCURRENT);
  }

  @Test
  void runsOneProbePerServerAtATime() {
    CountDownLatch hold = new CountDownLatch(1);
    AtomicInteger probeCalls = new AtomicInteger();
    List<dev.primacy.core.observation.ProbeResult> seen = new CopyOnWriteArrayList<>();
    Prober prober =
        new Prober(
            M1,
            (_, _) -> {
              probeCalls.incrementAndGet();
              try {
                hold.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              return Optional.of(Answer.TIMED_OUT);
            });
    prober.probe(ONE, ConnectionProbe.DEFAULT, seen::add);
    await().until(() -> probeCalls.get() == 1);
    prober.probe(ONE, ConnectionProbe.DEFAULT, seen::add);
    prober.probe(TWO, ConnectionProbe.DEFAULT, seen::add);
    await().until(() -> probeCalls.get() == 2);
    hold.countDown();
    await().until(() -> seen.size() == 2);
    assertThat(probeCalls).hasValue(2);
  }
}
