package dev.primacy.core.order;

/**
 * A copy of the cluster's record, which the managers send with an order. The agent cannot read it.
 * It keeps the copy so that managers that have lost the record can recover it.
 */
public record RecordCopy(String text) {

  public static final RecordCopy NONE = new RecordCopy("");

  public boolean isPresent() {
    return !text.isEmpty();
  }

  /**
   * Returns only the length of the text, because this string appears in logs as part of an agent's
   * memory.
   */
  @Override
  public String toString() {
    return isPresent() ? text.length() + " characters" : "none";
  }
}
