package dev.primacy.core.config;

import java.util.Locale;

/** What a server is, as far as its settings go. Each server in recovery is a standby. */
public enum ServerRole {
  PRIMARY,
  STANDBY;

  /** Returns the name that a key or section has for this role, such as {@code hba_primary}. */
  public String qualify(String key) {
    return key + "_" + name().toLowerCase(Locale.ROOT);
  }
}
