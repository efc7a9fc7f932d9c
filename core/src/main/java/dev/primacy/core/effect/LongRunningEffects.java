package dev.primacy.core.effect;

import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Checkpoint;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LetGo;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.OpenDrill;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.effect.LocalEffect.TakeOver;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.order.Goal;

/**
 * Tells which effects may take long. While one runs, the agent goes on observing and reporting. It
 * cancels the effect if a newer order has made it pointless.
 *
 * <p>A detachment is not one of them. An observation in the middle of it could find no WAL
 * receiver, although PostgreSQL starts one a moment later. The standby would then wrongly count as
 * a failover candidate.
 */
public final class LongRunningEffects {

  private LongRunningEffects() {}

  public static boolean includes(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _,
          Clone _,
          Rewind _,
          Promote _,
          StartDetached _,
          TakeOver _,
          OpenDrill _ ->
          true;
      case Stop _,
          StopCleanly _,
          LocalEffect.Drain _,
          Checkpoint _,
          Detach _,
          Attach _,
          LoadRule _,
          WriteMarker _,
          LetGo _ ->
          false;
    };
  }

  /** Whether the running {@code effect} also helps to reach {@code goal}. */
  public static boolean servesGoal(LocalEffect effect, Goal goal) {
    return switch (effect) {
      case Promote promote ->
          goal.asPrimary().filter(terms -> terms.timeline().equals(promote.timeline())).isPresent();
      case TakeOver takeOver ->
          goal instanceof Goal.Adopt adopt && adopt.token() == takeOver.token();
      case OpenDrill _ -> goal instanceof Goal.Drill;
      case Clone clone -> isWanted(clone.token(), clone.source(), goal);
      case Rewind rewind -> isWanted(rewind.token(), rewind.source(), goal);
      // The server goes on starting by itself, so nothing is lost by not waiting for it.
      case StartDetached _ -> false;
      case CreateDatabaseCluster _ -> true; // no commit has been acknowledged yet
      case Stop _,
          StopCleanly _,
          LocalEffect.Drain _,
          Checkpoint _,
          Detach _,
          Attach _,
          LoadRule _,
          WriteMarker _,
          LetGo _ ->
          true;
    };
  }

  private static boolean isWanted(long token, String source, Goal goal) {
    return goal instanceof Goal.Rebuild rebuild
        && rebuild.order() == token
        && rebuild.source().equals(source);
  }
}
