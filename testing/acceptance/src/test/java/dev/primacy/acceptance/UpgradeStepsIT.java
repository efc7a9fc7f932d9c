package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests the steps of a major upgrade on real servers, without Ansible and without managers. The
 * cases are in Python, as the steps are. They run at the same time, each in its own container.
 */
class UpgradeStepsIT {

  private static final Path CASES = Path.of("src/test/resources/major_upgrade_steps.py");

  @Test
  void aStandbyEqualsItsPrimaryOrIsNotConverted() throws IOException, InterruptedException {
    assertThat(DebianHosts.obstacle()).isEmpty();
    List<Process> running = new ArrayList<>();
    Matcher names = Pattern.compile("def (test_\\w+)").matcher(Files.readString(CASES));
    while (names.find()) {
      running.add(startCase(names.group(1)));
    }
    assertThat(running)
        .isNotEmpty()
        .allSatisfy(process -> {
          String output =
              new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
          assertThat(process.waitFor()).as(output).isZero();
        });
  }

  private static Process startCase(String name) throws IOException {
    return new ProcessBuilder(
            "docker",
            "run",
            "--rm",
            "--network=none",
            "--tmpfs=/var/lib/postgresql:exec",
            formatMount(DebianHosts.NEWEST_POSTGRESQL, DebianHosts.NEWEST_POSTGRESQL.toString()),
            formatMount(Path.of("../../ansible/plugins/module_utils"), "/modules/module_utils"),
            formatMount(CASES, "/cases.py"),
            DebianHosts.IMAGE,
            "bash",
            "-c",
            // The shell stays, to reap the stopped servers.
            "PYTHONPATH=/modules timeout 600 python3 /cases.py Upgrade.%s; exit $?".formatted(name))
        .redirectErrorStream(true)
        .start();
  }

  private static String formatMount(Path source, String target) throws IOException {
    return "--volume=%s:%s:ro".formatted(source.toRealPath(), target);
  }
}
