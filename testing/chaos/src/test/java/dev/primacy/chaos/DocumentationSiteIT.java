package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.localcluster.OsUser;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the site strictly, and reads it in a browser without a web server. */
class DocumentationSiteIT {
  private static final String FILES_FROM_THE_NETWORK =
      "document.querySelectorAll('[src^=http], link[href^=http]').length";

  @Test
  void theSearchFindsRunbooksAndDiagramsAreDrawn(@TempDir Path directory) throws Exception {
    // Chromium runs as another user.
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path site = directory.resolve("site");
    ProgramRunner.Ended build =
        ProgramRunner.run(
            List.of("make", "-C", Path.of("../..").toRealPath().toString(), "site", "SITE=" + site),
            "",
            Duration.ofMinutes(5));
    assertThat(build.succeeded()).as("%s", build).isTrue();

    try (OtherProgram driver =
        OtherProgram.start(OsUser.forTests(), directory, Map.of(), "chromedriver")) {
      Browser browser = Browser.on(driver);
      browser.open(site.resolve("index.html").toUri().toString());
      assertFirstResult(browser, "writes hang", "runbooks/symptoms.html");
      assertFirstResult(browser, "slot_near_limit", "runbooks/disk.html");
      assertFirstResult(browser, "PrimacyNoLeader", "runbooks/managers.html");

      browser.open(site.resolve("architecture.html").toUri().toString());
      awaitValue(browser, "document.querySelector('div.mermaid')?.offsetHeight > 20", "true");
      assertThat(browser.evaluate(FILES_FROM_THE_NETWORK)).isEqualTo("0");
    }
  }

  private static void assertFirstResult(Browser browser, String words, String page)
      throws IOException, InterruptedException {
    String _ =
        browser.evaluate(
            """
            (field => { field.focus(); field.value = '%s'; field.dispatchEvent(new Event('keyup')) })
            (document.forms.search.query)
            """
                .formatted(words));
    awaitValue(browser, "document.querySelector('.md-search-result__link')?.href", page);
  }

  private static void awaitValue(Browser browser, String expression, String part) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() -> assertThat(browser.evaluate(expression)).contains(part));
  }
}
