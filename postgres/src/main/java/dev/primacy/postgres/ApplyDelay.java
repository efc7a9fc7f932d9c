package dev.primacy.postgres;

import dev.primacy.postgres.datadir.AutoConf;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Suspends and restores a standby's {@code recovery_min_apply_delay}. The override and the value
 * that it replaces stand in the same file, so a restarted agent can always restore it.
 */
public record ApplyDelay(LocalInstance instance) {
  private static final Logger LOGGER = LoggerFactory.getLogger(ApplyDelay.class);
  private static final String SETTING = "recovery_min_apply_delay";
  // This setting saves the suspended delay. Its value is empty if the delay comes from another file
  // than postgresql.auto.conf.
  private static final String SAVED = "primacy.suspended_apply_delay";

  public boolean isSuspended() throws IOException {
    return instance.directory().readAutoConf().getValue(SAVED).isPresent();
  }

  /** Changes the file and reloads the server, unless it is as wanted already. */
  public void setSuspended(boolean wanted) throws IOException {
    AutoConf file = instance.directory().readAutoConf();
    AutoConf next = plan(file, wanted);
    if (next.equals(file)) {
      return;
    }
    SettingsWriter writer = new SettingsWriter(instance);
    writer.edit(present -> plan(present, wanted));
    writer.reload();
    if (wanted) {
      LOGGER.warn(
          "recovery_min_apply_delay is suspended until this standby has caught up, because commits may have to wait for this standby");
    } else {
      LOGGER.info("recovery_min_apply_delay applies again");
    }
  }

  /** Returns the file as it should be. */
  static AutoConf plan(AutoConf file, boolean suspended) {
    Optional<String> saved = file.getValue(SAVED);
    if (suspended == saved.isPresent()) {
      return file;
    }
    if (suspended) {
      return file.with(Map.of(SAVED, file.getValue(SETTING).orElse(""), SETTING, "0"));
    }
    AutoConf without = file.without(List.of(SAVED, SETTING));
    // An operator may have set another delay meanwhile.
    String delay =
        file.getValue(SETTING).filter(value -> !value.equals("0")).orElse(saved.orElseThrow());
    return delay.isEmpty() ? without : without.with(Map.of(SETTING, delay));
  }
}
