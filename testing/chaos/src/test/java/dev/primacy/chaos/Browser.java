package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A headless Chromium with the screen of a phone, controlled by the WebDriver protocol. */
record Browser(String session) {

  private static final String PHONE =
      """
      {"capabilities": {"alwaysMatch": {"goog:chromeOptions": {
        "args": ["--headless", "--disable-gpu", "--disable-component-update"],
        "mobileEmulation": {"deviceMetrics": {"width": 360, "height": 1300}}}}}}
      """;

  static Browser on(OtherProgram driver) throws IOException, InterruptedException {
    driver.awaitOutput("started successfully");
    String sessions =
        "127.0.0.1:" + find("successfully on port (\\d+)", driver.output()) + "/session";
    return new Browser(
        sessions
            + "/"
            + find("\"sessionId\":\"(\\w+)", WebAnswer.to("POST", sessions, PHONE).body()));
  }

  void open(String url) throws IOException, InterruptedException {
    WebAnswer.to("POST", session + "/url", new Gson().toJson(Map.of("url", url)));
  }

  /** Returns the value of an expression in JavaScript, as JSON. */
  String evaluate(String expression) throws IOException, InterruptedException {
    String script = new Gson().toJson(Map.of("script", "return " + expression, "args", List.of()));
    return find("\"value\":(.*)}", WebAnswer.to("POST", session + "/execute/sync", script).body());
  }

  void awaitText(String... texts) {
    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() -> assertThat(evaluate("document.body.innerText")).contains(texts));
  }

  void savePicture(Path file) throws IOException, InterruptedException {
    Files.write(
        file,
        Base64.getDecoder()
            .decode(
                find(
                    "\"value\":\"(.*)\"",
                    WebAnswer.to("GET", session + "/screenshot", "").body())));
  }

  private static String find(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .findFirst()
        .orElseThrow(() -> new AssertionError(text))
        .group(1);
  }
}
