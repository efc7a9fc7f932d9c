package dev.primacy.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration.Result;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HostFileReloaderTest {

  private final List<String> calls = new ArrayList<>();
  private Result<String> file =
      new Result.Bad<>(
          List.of(
              new ConfigurationProblem(
                  new ConfigurationProblem.Place("primacy.yaml", 1, 1),
                  "tls",
                  "wrong key",
                  "renew it")));
  private final HostFileReloader<String> reloader =
      new HostFileReloader<>("old", () -> file, calls::add, calls::add);

  @Test
  void aRefusalEndsWithItsCause() {
    reloader.reload();
    reloader.recheck();
    assertThat(calls).singleElement().asString().contains("wrong key");
    file = new Result.Good<>("old");
    reloader.recheck();
    reloader.recheck();
    assertThat(calls).hasSize(2).endsWith("old");
  }

  @Test
  void newSettingsWaitForAReload() {
    reloader.reload();
    file = new Result.Good<>("new");
    reloader.recheck();
    assertThat(calls.getLast()).contains("primacy reload");
    reloader.reload();
    assertThat(calls).endsWith("new");
  }
}
