package dev.primacy.core.effect;

import static dev.primacy.core.node.SteppedAgent.bePrimary;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.node.SteppedAgent;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class LongRunningEffectsTest {

  private static final Goal.BePrimary BE_PRIMARY = bePrimary(PrimaryEpoch.Origin.PROMOTED, 2);
  private static final Promote PROMOTE =
      new Promote(BE_PRIMARY.timeline(), BE_PRIMARY.number(), BE_PRIMARY.rule());
  private static final Goal.Rebuild REBUILD = new Goal.Rebuild(9, "c.example:5432", 3, false);
  private static final Clone CLONE = new Clone(REBUILD.source(), REBUILD.order());
  private static final Rewind REWIND = new Rewind(REBUILD.source(), REBUILD.order());
  private static final Goal DETACHED = new Goal.Detached();

  @ParameterizedTest(name = "{0}")
  @MethodSource("orders")
  void isCancelledFor(String why, LocalEffect effect, Goal goal, boolean expected) {
    assertThat(outdated(effect, goal, new OrderStamp(new Epoch(3), 5, 60)))
        .as(why)
        .isEqualTo(expected);
  }

  static Stream<Arguments> orders() {
    return Stream.of(
        arguments("a newer epoch wants it detached", PROMOTE, DETACHED, true),
        arguments("the same promotion, told once more", PROMOTE, BE_PRIMARY, false),
        arguments(
            "a checkpoint comes after it",
            PROMOTE,
            new Goal.PrepareSwitchover(BE_PRIMARY, 7, false),
            false),
        arguments("another timeline", PROMOTE, bePrimary(PrimaryEpoch.Origin.PROMOTED, 3), true),
        arguments("somebody else is primary", PROMOTE, new Goal.Stopped(), true),
        arguments("the same copy, told once more", CLONE, REBUILD, false),
        arguments(
            "a copy of another node", CLONE, new Goal.Rebuild(9, "d.example:5432", 3, false), true),
        arguments(
            "another copy of the same node",
            CLONE,
            new Goal.Rebuild(10, "c.example:5432", 3, false),
            true),
        arguments("it is wanted as it is", CLONE, DETACHED, true),
        arguments("the same rewind, told once more", REWIND, REBUILD, false),
        arguments("a rewind from who leads no more", REWIND, DETACHED, true),
        arguments("the promise first: it starts by itself", new StartDetached(), DETACHED, true),
        arguments(
            "what nobody relies on yet is finished",
            new CreateDatabaseCluster(1),
            DETACHED,
            false));
  }

  @Test
  void anOldOrderThatComesLateGivesNothingUp() {
    assertThat(outdated(PROMOTE, DETACHED, new OrderStamp(new Epoch(2), 5, 30))).isFalse();
    assertThat(outdated(PROMOTE, DETACHED, new OrderStamp(new Epoch(1), 9, 99))).isFalse();
  }

  private static boolean outdated(LocalEffect effect, Goal goal, OrderStamp stamp) {
    NodeController controller =
        new NodeController(
            Texts.node("a"),
            NodeSettings.forAddress("a"),
            SteppedAgent.remembering(BE_PRIMARY).build(),
            Optional.empty(),
            3);
    controller.offer(new Order(stamp, goal, Optional.empty()), new MonoTime(0));
    return controller.isPointless(effect);
  }
}
