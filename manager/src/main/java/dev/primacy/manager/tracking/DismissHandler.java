package dev.primacy.manager.tracking;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.DismissRequest;
import dev.primacy.api.v1.DismissResponse;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItem.Kind;
import dev.primacy.core.id.ClusterId;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** Handles requests to end the problem of a removed pooler or a lost logical slot. */
public record DismissHandler(
    ReplicatedClusters clusters,
    Supplier<AllClusters> state,
    Function<ClusterId, List<PoolerStatus>> poolers) {
  private static final int MAX_NAMES_SHOWN = 10;

  public DismissResponse handle(DismissRequest request) {
    ClusterId cluster = clusters.view(request.getCluster()).state().id();
    Kind kind = request.hasPooler() ? Kind.POOLER : Kind.LOST_SLOT;
    String name =
        ItemTracker.toSafeName(request.hasPooler() ? request.getPooler() : request.getSlot());
    if (kind == Kind.POOLER && ItemTracker.listNames(poolers.apply(cluster)).contains(name)) {
      throw Refusal.of(
              Refusal.Reason.TOO_EARLY,
              "the pooler adapter of %s is still connected; stop it first".formatted(name))
          .toException();
    }
    List<String> known =
        state.get().getTracked(cluster).list(kind).stream().map(TrackedItem::name).toList();
    if (!known.contains(name)) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "nothing was done: %s has no %s '%s'; known: %s"
                  .formatted(
                      cluster,
                      kind == Kind.POOLER ? "pooler" : "lost slot",
                      name,
                      known.stream().distinct().limit(MAX_NAMES_SHOWN).toList()))
          .toException();
    }
    clusters.commit(new Entry.Change.Dismiss(cluster, kind, name));
    return DismissResponse.getDefaultInstance();
  }
}
