package dev.primacy.core.id;

/** The name of one manager in the Raft group. */
public record ManagerId(String name) implements Comparable<ManagerId> {

  public ManagerId {
    Names.requireValid("manager", name);
  }

  @Override
  public int compareTo(ManagerId other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
