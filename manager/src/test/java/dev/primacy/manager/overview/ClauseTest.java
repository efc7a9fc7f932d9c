package dev.primacy.manager.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.preflight.DurabilityAdvice;
import org.junit.jupiter.api.Test;

/** The commands of a remedy stand apart from its words. */
final class ClauseTest {

  @Test
  void theWordsBeforeARiskyCommandSayThatItMakesTheChange() {
    assertThat(Clause.parse(DurabilityAdvice.describeFallback("demo")))
        .endsWith(
            new Clause(
                "to accept that risk and make the change:",
                "primacy config set demo synchronous.fallback=10s"));
  }

  @Test
  void eachStatementIsACommandThatPsqlRuns() {
    assertThat(
            Clause.parse("run there: alter system reset work_mem; select pg_reload_conf(); wait"))
        .containsExactly(
            new Clause("run there:", "alter system reset work_mem;"),
            new Clause("", "select pg_reload_conf();"),
            new Clause("wait", ""));
  }

  @Test
  void aSemicolonInQuotesStaysInItsCommand() {
    assertThat(Clause.parse("then: primacy dismiss demo --pooler 'a; b'"))
        .containsExactly(new Clause("then:", "primacy dismiss demo --pooler 'a; b'"));
  }
}
