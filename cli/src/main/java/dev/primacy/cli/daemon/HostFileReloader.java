package dev.primacy.cli.daemon;

import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration.Result;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the host's file on request. A refused file is checked again and again, because its
 * mistake may be in another file, such as a half renewed certificate.
 */
final class HostFileReloader<T> {

  private static final Logger LOGGER = LoggerFactory.getLogger(HostFileReloader.class);

  private final Supplier<Result<T>> file;
  private final Consumer<T> apply;
  private final Consumer<String> refuse;
  private T applied;
  private String refusal = "";

  HostFileReloader(
      T applied, Supplier<Result<T>> file, Consumer<T> apply, Consumer<String> refuse) {
    this.applied = applied;
    this.file = file;
    this.apply = apply;
    this.refuse = refuse;
  }

  /** Applies the file. With any mistake in it, nothing changes. */
  synchronized void reload() {
    refusal = "";
    read(true);
  }

  /**
   * Reads a refused file again, and updates or clears the reported problem. It applies no new
   * settings, because an operator may still be editing them.
   */
  synchronized void recheck() {
    if (!refusal.isEmpty()) {
      read(false);
    }
  }

  private void read(boolean isRequested) {
    switch (file.get()) {
      case Result.Good<T>(T settings) when isRequested || settings.equals(applied) -> {
        refusal = "";
        applied = settings;
        apply.accept(settings);
      }
      case Result.Good<T> _ ->
          report("its mistake is corrected; to apply it, type: primacy reload");
      case Result.Bad<T>(List<ConfigurationProblem> problems) -> {
        report("nothing of it applies, because of a mistake: " + problems.getFirst());
        if (isRequested) {
          problems.stream().skip(1).forEach(other -> LOGGER.warn("another mistake: {}", other));
        }
      }
    }
  }

  private void report(String problem) {
    if (!problem.equals(refusal)) {
      refusal = problem;
      refuse.accept(problem);
    }
  }
}
