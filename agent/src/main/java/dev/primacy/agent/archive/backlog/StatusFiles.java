package dev.primacy.agent.archive.backlog;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The names that have a {@code .ready} or a {@code .done} file, at one moment. */
record StatusFiles(Set<String> ready, Set<String> done) {

  static final String READY = ".ready";
  static final String DONE = ".done";

  static StatusFiles parse(List<String> listing) {
    return new StatusFiles(stripSuffix(listing, READY), stripSuffix(listing, DONE));
  }

  boolean has(String name) {
    return ready.contains(name) || done.contains(name);
  }

  private static Set<String> stripSuffix(List<String> listing, String suffix) {
    return listing.stream()
        .filter(file -> file.endsWith(suffix))
        .map(file -> file.substring(0, file.length() - suffix.length()))
        .collect(Collectors.toSet());
  }
}
