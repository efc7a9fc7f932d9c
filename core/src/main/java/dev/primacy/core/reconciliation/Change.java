package dev.primacy.core.reconciliation;

/** One change of the server or its files that a {@link Plan} asks for. */
public interface Change {
  /** Returns the kind by which the {@link Gate} allows or refuses it. */
  ChangeKind kind();
}
