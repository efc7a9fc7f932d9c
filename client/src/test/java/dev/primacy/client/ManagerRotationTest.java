package dev.primacy.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManagerRotationTest {

  private static final List<String> MANAGERS = List.of("a", "b", "c");
  private static final Duration LONGEST = Duration.ofSeconds(2);

  @Test
  void goesRoundAllOfThem() {
    ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(1));
    List<String> round = List.of(itinerary.next(), itinerary.next(), itinerary.next());
    assertThat(round).containsExactlyInAnyOrderElementsOf(MANAGERS);
    assertThat(itinerary.next()).isEqualTo(round.get(0));
  }

  @Test
  void subscribersBeginAtDifferentManagers() {
    Set<String> firsts = new HashSet<>();
    for (long seed = 0; seed < 50; seed++) {
      firsts.add(new ManagerRotation(MANAGERS, LONGEST, new Random(seed)).next());
    }
    assertThat(firsts).hasSize(3);
  }

  @Test
  void pausesAreShortInTheFirstRoundAndThenDoubleUpToTheLongest() {
    for (long seed = 0; seed < 50; seed++) {
      ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(seed));
      for (int failure = 1; failure <= 100; failure++) {
        long millis = itinerary.computeNextBackoff().toMillis();
        int rounds = failure / 3;
        long most = rounds > 4 ? 2000 : Math.min(2000, 100L << rounds);
        assertThat(millis).isBetween(rounds == 0 ? 0 : most / 2, most);
      }
      itinerary.resetBackoff();
      assertThat(itinerary.computeNextBackoff().toMillis()).isLessThanOrEqualTo(100);
    }
  }

  @Test
  void eachRefusalOfABusyManagerDoublesThePause() {
    ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(1));
    for (long most = 200; most < 2000; most *= 2) {
      itinerary.slowDown();
      assertThat(itinerary.computeNextBackoff().toMillis()).isBetween(most / 2, most);
    }
  }

  @Test
  void oneRefusalIsNoRoundOfFailures() {
    ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(1));

    itinerary.slowDown();
    assertThat(itinerary.computeNextBackoff()).isPositive();

    assertThat(MANAGERS).noneMatch(itinerary::mayShare);
  }

  @Test
  void twoSubscribersOfALostManagerDoNotComeBackTogether() {
    Set<Duration> pauses = new HashSet<>();
    for (long seed = 0; seed < 50; seed++) {
      pauses.add(new ManagerRotation(MANAGERS, LONGEST, new Random(seed)).computeNextBackoff());
    }
    assertThat(pauses).hasSizeGreaterThan(20);
  }

  /** Two of the configured managers were removed, and two new ones were added. */
  @Test
  void goesToTheManagersOfTheGroupBeforeThoseThatHaveLeft() {
    for (long seed = 0; seed < 50; seed++) {
      ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(seed));
      String present = itinerary.next();
      itinerary.updateManagers(List.of(present, "d", "e"));
      itinerary.resetBackoff();
      assertThat(List.of(itinerary.next(), itinerary.next())).containsExactlyInAnyOrder("d", "e");
      assertThat(itinerary.next()).isEqualTo(present);
      assertThat(MANAGERS).contains(itinerary.next(), itinerary.next());
    }
  }

  @Test
  void returnsToABalancerBeforeItTriesTheAddressesBehindIt() {
    ManagerRotation itinerary = new ManagerRotation(List.of("balancer"), LONGEST, new Random(1));
    for (int loss = 0; loss < 3; loss++) {
      assertThat(itinerary.next()).isEqualTo("balancer");
      itinerary.updateManagers(MANAGERS);
      itinerary.resetBackoff();
    }
    assertThat(List.of(itinerary.next(), itinerary.next(), itinerary.next(), itinerary.next()))
        .startsWith("balancer")
        .containsAll(MANAGERS);
  }

  @Test
  void triesTheOtherTranslatedAddressesFirst() {
    ManagerRotation itinerary = new ManagerRotation(List.of("x", "y"), LONGEST, new Random(1));
    String present = itinerary.next();
    itinerary.updateManagers(MANAGERS);
    assertThat(itinerary.next()).isIn("x", "y").isNotEqualTo(present);
  }

  @Test
  void doesNotTakeARemovedManagerForABalancer() {
    ManagerRotation itinerary = new ManagerRotation(List.of("a"), LONGEST, new Random(1));
    assertThat(itinerary.next()).isEqualTo("a");
    itinerary.updateManagers(MANAGERS);
    itinerary.updateManagers(List.of("b", "c"));
    assertThat(itinerary.next()).isIn("b", "c");
  }

  @Test
  void aManagerThatDoesNotKnowAllChangesNothing() {
    ManagerRotation itinerary = new ManagerRotation(MANAGERS, LONGEST, new Random(1));
    itinerary.updateManagers(List.of());
    assertThat(List.of(itinerary.next(), itinerary.next(), itinerary.next()))
        .containsExactlyInAnyOrderElementsOf(MANAGERS);
  }
}
