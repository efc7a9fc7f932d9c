package dev.primacy.core.id;

/** The name of a cluster, which is one primary and its standbys. */
public record ClusterId(String name) implements Comparable<ClusterId> {

  public ClusterId {
    Names.requireValid("cluster", name);
  }

  @Override
  public int compareTo(ClusterId other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
