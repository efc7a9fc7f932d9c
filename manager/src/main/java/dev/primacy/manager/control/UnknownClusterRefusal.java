package dev.primacy.manager.control;

import dev.primacy.api.Refusal;
import dev.primacy.core.id.ClusterId;
import java.util.Collection;
import java.util.stream.Collectors;

/** Creates the refusal for a cluster that does not exist. */
public final class UnknownClusterRefusal {

  private static final int MAX_NAMES = 20;

  private UnknownClusterRefusal() {}

  public static Refusal build(String name, Collection<ClusterId> known) {
    String others =
        known.isEmpty()
            ? "there is none yet; to create one: primacy cluster create NAME"
            : "known: "
                + known.stream()
                    .limit(MAX_NAMES)
                    .map(ClusterId::name)
                    .collect(Collectors.joining(", "))
                + (known.size() > MAX_NAMES ? " and more; to see all: primacy status" : "");
    return Refusal.of(
            Refusal.Reason.UNKNOWN_CLUSTER, "no cluster is named '%s'; %s".formatted(name, others))
        .withDetail("cluster", name);
  }
}
