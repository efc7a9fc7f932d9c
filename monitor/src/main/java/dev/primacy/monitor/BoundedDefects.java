package dev.primacy.monitor;

import dev.primacy.api.v1.DefectKind;
import dev.primacy.api.v1.HostDefect;
import dev.primacy.core.units.Omitted;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the first defects of each kind, and only counts the others. */
final class BoundedDefects {

  private static final int MAX_OF_A_KIND = 50;

  /** What one database has added. It is small, because it is kept for each database. */
  record Share(List<HostDefect> named, Map<DefectKind, Omitted> omitted) {
    static final Share NONE = new Share(List.of(), Map.of());
  }

  private final List<HostDefect> named = new ArrayList<>();
  private final Map<DefectKind, Omitted> omitted = new TreeMap<>();

  Share add(List<HostDefect> found) {
    return add(new Share(found, Map.of()));
  }

  Share add(Share found) {
    List<HostDefect> kept = new ArrayList<>();
    Map<DefectKind, Omitted> rest = new TreeMap<>(found.omitted());
    for (HostDefect defect : found.named()) {
      if (named.contains(defect)) {
        kept.add(named.get(named.indexOf(defect)));
      } else if (named.stream().filter(d -> d.getKind() == defect.getKind()).count()
          < MAX_OF_A_KIND) {
        named.add(defect);
        kept.add(defect);
      } else {
        rest.merge(defect.getKind(), Omitted.of(List.of(defect.getSubject())), Omitted::plus);
      }
    }
    rest.forEach((kind, more) -> omitted.merge(kind, more, Omitted::plus));
    return new Share(List.copyOf(kept), Map.copyOf(rest));
  }

  List<HostDefect> toList() {
    List<HostDefect> all = new ArrayList<>(named);
    omitted.forEach((kind, more) ->
        all.add(HostDefect.newBuilder().setKind(kind).setSubject(more.describe()).build()));
    return all;
  }
}
