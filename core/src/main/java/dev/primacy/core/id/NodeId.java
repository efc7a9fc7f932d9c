package dev.primacy.core.id;

/** The name of one PostgreSQL server within its cluster. */
public record NodeId(String name) implements Comparable<NodeId> {

  public NodeId {
    Names.requireValid("node", name);
  }

  @Override
  public int compareTo(NodeId other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
