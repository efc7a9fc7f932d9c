package dev.primacy.os;

import java.io.IOException;

/** Says that a write was not tried, because it would nearly fill the disk. */
public final class NoSpaceException extends IOException {
  private static final long serialVersionUID = 1;

  public NoSpaceException(String message) {
    super(message);
  }
}
