package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands of docs/guides/move-from-patroni.md on a real cluster of Patroni, with clients
 * behind HAProxy. Without {@code -Dquorum=true}, commits are asynchronous by choice, and the limit
 * on the lag is 1 MB.
 */
@Tag("nightly") // AdoptionOnDebianIT adopts and releases a cluster for each change
class MoveFromPatroniIT extends OnFreshHosts {

  private static final String PATRONICTL = "ssh pg1 patronictl -c /etc/patroni/$major-main.yml ";

  /** The unpacked source of a Patroni 5, which replaces Debian's. */
  private static final String PATRONI_5 = System.getProperty("patroni", "");

  private static final boolean IS_QUORUM = Boolean.getBoolean("quorum");

  /** The guide's blocks of commands, in its order. */
  private enum Step {
    NAMES,
    IMPORT,
    OBSERVE,
    STOP_PATRONI,
    START_PATRONI,
    RESUME_PATRONI,
    ADOPT,
    RELEASE,
    RESET
  }

  @Test
  void movesWithoutAClientErrorFailsOverAndMovesBack() throws Exception {
    String primary = patroniAfterASwitchover();
    String postmasters = postmasters();
    Set<String> ofPatroni = listMonitoredFields();
    startPgbench();
    run(Step.IMPORT, Step.OBSERVE);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(shell("! primacy adopt orders --yes"))
                .contains(
                    "Patroni runs for this data directory",
                    "systemctl disable patroni@" + POSTGRESQL + "-main"));
    run(Step.STOP_PATRONI);
    String adopted = runWithPassingChecks(Step.ADOPT, primary);
    assertThat(adopted).contains("a failover would work now");
    if (IS_QUORUM) {
      assertThat(adopted).doesNotContain("Risk: commits wait for no standby");
    } else {
      assertThat(adopted).contains("Risk: commits wait for no standby", "a lag of 1MB");
    }
    assertPgbenchHadNoError();
    assertThat(postmasters()).isEqualTo(postmasters);
    await("Patroni's slots are dropped")
        .atMost(TIMEOUT)
        .until(() ->
            sql(primary, "select slot_name from pg_replication_slots where slot_name like 'pg_'")
                .isBlank());

    ofPatroni.removeIf(field ->
        field.matches(
            ".*(api_url|cluster_unlocked:|logger_|failsafe|tags|pending_restart:|postgres_state|failover_priority).*"));
    assertThat(ofPatroni)
        .contains(
            "pg2/patroni.xlog.location: number",
            "pg2/cluster.members.role: text",
            "patroni_primary");
    await("Patroni's monitoring finds its fields")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(listMonitoredFields()).containsAll(ofPatroni));

    if (!PATRONI_5.isEmpty()) {
      shell("primacy switchover orders --yes");
      requireSettingsByRole(awaitSteady());
      shell("primacy switchover orders --yes --to " + primary);
      requireSettingsByRole(awaitSteady());
    }

    startPatroniByMistake();
    String next = failOver(primary);

    postmasters = postmasters();
    runWithPassingChecks(Step.RELEASE, next);
    run(Step.START_PATRONI, Step.RESET, Step.RESUME_PATRONI);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(sql(next, "select usename, sync_state from pg_stat_replication order by 2"))
                .isEqualTo((IS_QUORUM ? "replicator|quorum\n" : "replicator|async\n").repeat(2)));
    assertThat(postmasters()).isEqualTo(postmasters);
  }

  /** Returns the primary. It is not pg1, where etcd and HAProxy run. */
  private static String patroniAfterASwitchover() throws IOException, InterruptedException {
    if (!PATRONI_5.isEmpty()) {
      installPatroni5();
    }
    shell(Files.readString(Path.of("src/test/resources/patroni-cluster")));
    String primary = "pg2";
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(shell(PATRONICTL + "list"))
                .containsPattern("pg2 .*Replica.*(running|streaming).* 0 "));
    shell(PATRONICTL + "edit-config --force --set synchronous_mode=false");
    if (!PATRONI_5.isEmpty()) {
      shell(
          """
          ssh pg1 patronictl -c /etc/patroni/$major-main.yml edit-config --force --apply - <<'END'
          postgresql:
            parameters_primary: {temp_buffers: 33MB}
            parameters_replica: {work_mem: 77MB, default_transaction_read_only: on}
            pg_hba_replica:
            - local all all peer
            - host reports all all scram-sha-256
            - host all all all md5
            - host replication all all md5
            - local replication all peer
          END
          """);
    }
    shell(PATRONICTL + "switchover --force --leader pg1 --candidate " + primary);
    if (IS_QUORUM) {
      switchToQuorumCommit();
    }
    // HAProxy ends sessions until it has noticed all new roles.
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(upInHaproxy())
                .containsExactlyInAnyOrderElementsOf(
                    DebianHosts.NAMES.stream()
                        .map(name -> role(name, primary) + "," + name)
                        .toList()));
    return primary;
  }

  /** Debian's scripts and units stay, and start the newer code. */
  private static void installPatroni5() throws IOException, InterruptedException {
    String versions =
        shell(
            """
            for i in 1 2 3; do
              tar -C '%s' -c patroni | ssh pg$i 'cd /usr/lib/python3/dist-packages && rm -r patroni && tar -x && chmod -R a+rX patroni'
              ssh pg$i '(echo; echo site: east) >>/etc/patroni/config.yml.in && patroni --version'
            done
            """
                .formatted(PATRONI_5));
    assertThat(versions).contains("patroni 5.");
  }

  private static void requireSettingsByRole(String primary)
      throws IOException, InterruptedException {
    String query =
        "select current_setting('temp_buffers'), current_setting('work_mem'), current_setting('default_transaction_read_only'), count(*) from pg_hba_file_rules where database = '{reports}'";
    for (String host : DebianHosts.NAMES) {
      assertThat(sql(host, query))
          .as(host)
          .isEqualTo(host.equals(primary) ? "33MB|4MB|off|0\n" : "8MB|77MB|on|1\n");
    }
    assertThat(shell("primacy check")).doesNotContain("pg_hba.conf");
  }

  /** Patroni 4 ignores the second setting. */
  private static void switchToQuorumCommit() throws IOException, InterruptedException {
    shell(
        PATRONICTL
            + "edit-config --force --set synchronous_mode=quorum --set manage_synchronized_standby_slots=true");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(shell(PATRONICTL + "list").lines())
                .filteredOn(line -> line.matches(".*Quorum Standby.*streaming.*"))
                .hasSize(2));
  }

  /** Lists the metrics, and the JSON fields with their types, of the primary and of a standby. */
  private static Set<String> listMonitoredFields() throws IOException {
    Set<String> fields = new TreeSet<>();
    for (String host : List.of("pg2", "pg3")) {
      for (String path : List.of("/patroni", "/cluster")) {
        addFields(host + path, JsonParser.parseString(readPage(host, "8008" + path)), fields);
      }
      readPage(host, "8008/metrics")
          .lines()
          .filter(line -> line.startsWith("patroni_"))
          .forEach(line -> fields.add(line.replaceAll("[ {].*", "")));
    }
    return fields;
  }

  private static void addFields(String path, JsonElement value, Set<String> fields) {
    switch (value) {
      case JsonObject object ->
          object.asMap().forEach((key, each) -> addFields(path + "." + key, each, fields));
      case JsonArray array -> array.forEach(each -> addFields(path, each, fields));
      case JsonPrimitive known when !known.getAsString().equals("unknown") ->
          fields.add(
              path + (known.isNumber() ? ": number" : known.isBoolean() ? ": boolean" : ": text"));
      default -> {}
    }
  }

  private static String readPage(String host, String portAndPath) throws IOException {
    try (InputStream page = request(host, portAndPath).getInputStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static List<String> upInHaproxy() throws IOException {

    return Pattern.compile("(?m)^(\\w+,pg\\d),.*,UP")
        .matcher(readPage("pg1", "7000/;csv"))
        .results()
        .map(row -> row.group(1))
        .toList();
  }

  /** It rewrites the server's files, and then ends, because the agent keeps the port. */
  private static void startPatroniByMistake() throws IOException, InterruptedException {
    shell(
        """
        for i in 1 2 3; do ssh pg$i systemctl enable --now patroni@$major-main; done
        for i in 1 2 3; do ssh pg$i "timeout 120 sh -c 'until systemctl is-failed patroni@$major-main; do sleep 1; done'"; done
        """);
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() ->
            assertThat(shell("! primacy check"))
                .contains("would start Patroni for this data directory"));
    shell("for i in 1 2 3; do ssh pg$i systemctl disable patroni@$major-main; done");
    awaitSteady();
  }

  private static String failOver(String primary)
      throws IOException, InterruptedException, SQLException {
    ConnectionString haproxy =
        new ConnectionString(
            List.of(new Address(DebianHosts.address("pg1"), 5000)), "app", "app", "secret");
    // About 500 kB of WAL each second. That is far more than 1 MB until the lease has expired.
    shell(
        """
        ssh pg1 sh -e <<'END'
        echo "select pg_logical_emit_message(true, 'load', repeat('x', 50000))" >wal.sql
        PGPASSWORD=secret pgbench -n -T 3600 -h 127.0.0.1 -p 5000 -U app -c 2 -R 20 -b tpcb-like -f wal.sql app >load.log 2>&1 &
        END
        """);
    try (ChaosWriter writer = startWriterWithLongTimeout(haproxy)) {
      assertThat(awaitSteady()).as("check under load").isEqualTo(primary);
      int gaps = writer.gaps().size();
      hosts.orElseThrow().kill(primary);
      assertThat(writer.awaitGap(gaps, TIMEOUT)).isPresent();
      assertThat(writer.awaitMore(10, TIMEOUT)).as("rows on the next primary").isTrue();
      String explained = shell("primacy explain orders");
      System.out.println(explained);
      if (!IS_QUORUM) {
        assertThat(explained)
            .contains("its lease has expired", "known loss: ")
            .containsPattern("possible loss: about [0-9.]+ MB");
      }
      hosts.orElseThrow().start(primary);
      String next = awaitSteady();
      assertThat(next).isNotEqualTo(primary);
      assertThat(writer.compare().lost()).as("lost rows").hasSizeLessThan(IS_QUORUM ? 1 : 100);
      return next;
    }
  }

  private static String run(Step... steps) throws IOException, InterruptedException {
    Iterator<String> blocks =
        commands(Path.of("../../docs/guides/move-from-patroni.md")).iterator();
    Map<Step, String> guide = new EnumMap<>(Step.class);
    Stream.of(Step.values()).forEach(step -> guide.put(step, blocks.next()));
    assertThat(blocks).isExhausted();
    StringBuilder said = new StringBuilder();
    for (Step step : steps) {
      said.append(shell(guide.get(Step.NAMES) + guide.get(step)));
    }
    System.out.println(said);
    return said.toString();
  }

  /** HAProxy forgives two failed checks, so this asks the agents itself, and more often. */
  private static String runWithPassingChecks(Step step, String primary) throws Exception {
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> failingChecks(primary).isEmpty());
    FutureTask<String> running = new FutureTask<>(() -> run(step));
    Thread.ofPlatform().start(running);
    List<String> failed = new ArrayList<>();
    await()
        .forever()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(250))
        .until(() -> {
          failed.addAll(failingChecks(primary));
          return running.isDone();
        });
    String said = running.get();
    assertThat(failed).as("failed health checks during %s", step).isEmpty();
    return said;
  }

  private static List<String> failingChecks(String primary) throws IOException {
    List<String> failing = new ArrayList<>();
    for (String name : DebianHosts.NAMES) {
      HttpURLConnection check = request(name, "8008/" + role(name, primary));
      if (check.getResponseCode() != HttpURLConnection.HTTP_OK) {
        failing.add(name + " as " + role(name, primary));
      }
      check.disconnect();
    }
    return failing;
  }

  private static HttpURLConnection request(String host, String portAndPath) throws IOException {
    URI page = URI.create("http://" + DebianHosts.address(host) + ":" + portAndPath);
    HttpURLConnection request = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
    request.setReadTimeout((int) TIMEOUT.toMillis());
    return request;
  }

  private static String role(String name, String primary) {
    return name.equals(primary) ? "primary" : "replica";
  }

  /**
   * Starts lasting sessions that write, short ones that write, and lasting ones on the standbys.
   */
  private static void startPgbench() throws IOException, InterruptedException {
    shell(
        """
        ssh pg1 sh -e <<'END'
        for options in '-p 5000 -c 2 -R 10' '-p 5000 -C -R 2' '-p 5001 -c 2 -S -R 5'; do
          PGPASSWORD=secret pgbench -n -T 3600 -h 127.0.0.1 -U app $options app >>pgbench.log 2>&1 &
        done
        END
        """);
  }

  private static void assertPgbenchHadNoError() throws IOException, InterruptedException {
    // The signal tells pgbench that its time is over.
    String log =
        shell(
            "ssh pg1 'pkill -ALRM -x pgbench; while pgrep -x pgbench; do sleep 0.2; done; cat pgbench.log'");
    System.out.println(log);
    assertThat(log).doesNotContain("error", "aborted");
    assertThat(log.lines())
        .filteredOn(line -> line.matches("number of transactions actually processed: [1-9]\\d*"))
        .hasSize(3);
  }

  private static String sql(String host, String query) throws IOException, InterruptedException {
    return shell(
        "echo \"%s\" | ssh %s 'cd / && runuser -u postgres -- psql -At'".formatted(query, host));
  }

  private static String postmasters() throws IOException, InterruptedException {
    return shell(
        "for i in 1 2 3; do ssh pg$i head -n 3 /var/lib/postgresql/$major/main/postmaster.pid; done");
  }
}
