package dev.primacy.agent.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class InstrumentedLocalServerTest {

  private static final String NODE = "cluster=\"orders\",%snode=\"a\"%s";

  private final Metrics metrics = Metrics.ofAgent("orders", "a");

  @Test
  void observationsAreTimed() {
    InstrumentedLocalServer server = new InstrumentedLocalServer(new Dutiful(true), metrics);
    assertThat(server.observeAndMaintain()).isEqualTo(FactsBuilder.facts().build());
    assertThat(page().value("primacy_agent_observation_seconds_count", NODE.formatted("", "")))
        .isEqualTo(1);
  }

  @Test
  void effectsAreCountedByWhatTheyAchieved() {
    new InstrumentedLocalServer(new Dutiful(true), metrics).perform(new LocalEffect.Stop());
    assertThat(
            new InstrumentedLocalServer(new Dutiful(false), metrics)
                .perform(new LocalEffect.Stop()))
        .isFalse();
    assertThat(effects("stop", "done")).isEqualTo(1);
    assertThat(effects("stop", "failed")).isEqualTo(1);
  }

  @Test
  void anEffectIsUnderWayUntilItEnds() {
    List<String> seen = new ArrayList<>();
    Dutiful inner = new Dutiful(true);
    InstrumentedLocalServer server = new InstrumentedLocalServer(inner, metrics);
    inner.meanwhile = () -> server.running().ifPresent(r -> seen.add(r.effect()));
    server.perform(new LocalEffect.Clone("b.example:5432", 7));
    assertThat(seen).containsExactly("clone");
    assertThat(server.running()).isEmpty();
  }

  private Page page() {
    return Page.read(metrics.renderPage());
  }

  private double effects(String effect, String outcome) {
    return page()
        .value(
            "primacy_agent_effect_seconds_count",
            NODE.formatted("effect=\"" + effect + "\",", ",outcome=\"" + outcome + "\""));
  }

  /** A server whose effects all end with this result. */
  private static final class Dutiful implements LocalServer {
    private final boolean result;
    private Runnable meanwhile = () -> {};

    Dutiful(boolean result) {
      this.result = result;
    }

    @Override
    public LocalFacts observe() {
      return FactsBuilder.facts().build();
    }

    @Override
    public boolean perform(LocalEffect effect) {
      meanwhile.run();
      return result;
    }
  }
}
