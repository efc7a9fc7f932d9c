package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.search.SimulationResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The invariant that must break without a safeguard, as {@code docs/design/safety-rules.md} says.
 *
 * @param schedule "drawn", "written" or "unit"
 */
public record Canary(SafeguardSwitch safeguard, String invariant, String schedule) {

  /** The safeguards of the product, and those of the simulator's model. */
  public static final List<SafeguardSwitch> SAFEGUARDS =
      Stream.<SafeguardSwitch>concat(
              Stream.of(Safeguard.values()), Stream.of(SimulatedSafeguard.values()))
          .toList();

  public static final List<Canary> ALL = read(Path.of("../../docs/design/safety-rules.md"));

  private static List<Canary> read(Path document) {
    try {
      return Files.readAllLines(document).stream()
          .filter(line -> line.startsWith("| `"))
          .map(line -> line.replace("`", "").split(" *\\| *", -1))
          .flatMap(cells ->
              Stream.of(cells[1].split(", "))
                  .map(name -> new Canary(parse(name), cells[3], cells[4])))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SafeguardSwitch parse(String name) {
    return SAFEGUARDS.stream()
        .filter(safeguard -> safeguard.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("safety-rules.md names the unknown " + name));
  }

  public static Canary of(SafeguardSwitch safeguard) {
    return ALL.stream()
        .filter(canary -> canary.safeguard.equals(safeguard))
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
