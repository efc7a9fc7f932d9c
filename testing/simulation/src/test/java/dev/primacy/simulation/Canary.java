package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.search.SimulationResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * A row of {@code docs/design/safety-rules.md}: the invariant that must break without a safeguard.
 *
 * @param schedule "drawn", "written" or "unit"
 */
public record Canary(Safeguard safeguard, String invariant, String schedule) {

  public static final List<Canary> ALL = read(Path.of("../../docs/design/safety-rules.md"));

  private static List<Canary> read(Path document) {
    try {
      return Files.readAllLines(document).stream()
          .filter(line -> line.startsWith("| `"))
          .map(line -> line.replace("`", "").split(" *\\| *", -1))
          .map(cells -> new Canary(Safeguard.valueOf(cells[1]), cells[3], cells[4]))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static Canary of(Safeguard safeguard) {
    return ALL.stream()
        .filter(canary -> canary.safeguard == safeguard)
        .findFirst()
        .orElseThrow(() -> new AssertionError("safety-rules.md has no row for " + safeguard));
  }

  /** Whether the run broke this invariant. No other failure shows that the safeguard is needed. */
  public boolean isShownBy(SimulationResult result) {
    return result instanceof SimulationResult.Failed failed && failed.invariant().equals(invariant);
  }

  /** Plays the script without the safeguard, and demands that it breaks this invariant. */
  public void assertBreaks(Consumer<Safeguards> script) {
    assertThatThrownBy(() -> script.accept(Safeguards.allBut(safeguard)), "without %s", safeguard)
        .isInstanceOfSatisfying(
            InvariantViolation.class,
            broken -> assertThat(broken.invariant()).as(broken::getMessage).isEqualTo(invariant));
  }
}
