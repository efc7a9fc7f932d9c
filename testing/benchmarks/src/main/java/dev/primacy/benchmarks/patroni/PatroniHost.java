package dev.primacy.benchmarks.patroni;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.LoopDisks;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One host of a {@link PatroniCluster}: a member of etcd, Patroni, and its PostgreSQL server. */
final class PatroniHost {

  static final String SUPERUSER = "postgres";

  private static final int POSTGRES = 15_431;
  private static final int REST = 8008;
  private static final int ETCD_CLIENTS = 2379;
  private static final int ETCD_PEERS = 2380;
  private static final int OK = 200;
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration ORDER = Duration.ofMinutes(1);

  private final PatroniProgram patroni;
  private final LocalClusterLayout.Spec spec;
  private final HostPlacement placement;
  private final int number;
  private final HttpClient http;
  private final List<Process> daemons = new ArrayList<>(); // guarded by this

  PatroniHost(
      PatroniProgram patroni,
      LocalClusterLayout.Spec spec,
      HostPlacement placement,
      int number,
      HttpClient http) {
    this.patroni = patroni;
    this.spec = spec;
    this.placement = placement;
    this.number = number;
    this.http = http;
  }

  int number() {
    return number;
  }

  String name() {
    return "n" + (number + 1);
  }

  Address postgres() {
    return placement.address(number, POSTGRES);
  }

  private String url(int port) {
    return "http://" + placement.address(number, port);
  }

  private Path file(String name) {
    return spec.directory().resolve(name()).resolve(name);
  }

  /** Mounts the disks, and writes the configuration of etcd and Patroni. */
  void configure(List<PatroniHost> all, String password, LoopDisks disks, String buffers)
      throws IOException {
    NodeId node = new NodeId(name());
    disks.addVolumes(number, node, spec.directory().resolve(name()));
    var _ = disks.add(number, file("etcd"), 1L << 30);
    String walOption = disks.findWalDirectory(node).map(", waldir: \"%s\""::formatted).orElse("");
    Files.writeString(file("etcd.yaml"), etcdConfiguration(all));
    Files.writeString(file("patroni.yaml"), patroniConfiguration(password, buffers, walOption));
  }

  String formatHaproxyLine() {
    return "server %s %s maxconn 100 check port %d"
        .formatted(name(), postgres(), placement.address(number, REST).port());
  }

  private String etcdConfiguration(List<PatroniHost> all) {
    return """
    name: %1$s
    data-dir: "%2$s"
    listen-client-urls: %3$s
    advertise-client-urls: %3$s
    listen-peer-urls: %4$s
    initial-advertise-peer-urls: %4$s
    initial-cluster: %5$s
    enable-grpc-gateway: true
    """
        .formatted(
            name(),
            file("etcd"),
            url(ETCD_CLIENTS),
            url(ETCD_PEERS),
            all.stream()
                .map(host -> host.name() + "=" + host.url(ETCD_PEERS))
                .collect(Collectors.joining(",")));
  }

  /**
   * PostgreSQL gets the settings that Primacy sets; the report of lost seconds lists what still
   * differs. With {@code use_proxies}, Patroni asks only the etcd on its own host, and so never
   * waits for a lost one.
   */
  private String patroniConfiguration(String password, String buffers, String walOption) {
    return """
    scope: demo
    name: %1$s
    restapi: {listen: "%2$s", connect_address: "%2$s"}
    etcd3: {hosts: "%3$s", use_proxies: true}
    watchdog: {mode: "off"}
    bootstrap:
      initdb: [data-checksums, encoding: UTF8, lc-messages: C%12$s]
      dcs: {%4$s, postgresql: {use_pg_rewind: true, parameters: {max_connections: 65, wal_keep_size: 1GB, wal_log_hints: "off"}}}
    postgresql:
      bin_dir: "%5$s"
      data_dir: "%6$s"
      pgpass: "%7$s"
      listen: "%8$s"
      connect_address: "%8$s"
      authentication:
        superuser: {username: %9$s, password: "%10$s"}
        replication: {username: replication, password: "%10$s"}
      parameters:
        shared_buffers: %11$s
        recovery_init_sync_method: syncfs
        restart_after_crash: "off"
        unix_socket_directories: ""
        wal_receiver_status_interval: 1s
        wal_retrieve_retry_interval: 100ms
      pg_hba: [host all all samenet scram-sha-256, host replication all samenet scram-sha-256]
      basebackup: [checkpoint: fast%12$s]
      remove_data_directory_on_rewind_failure: true
    """
        .formatted(
            name(),
            placement.address(number, REST),
            placement.address(number, ETCD_CLIENTS),
            String.join(", ", patroni.settings()),
            spec.binDir(),
            file("disk/data"),
            file("pgpass"),
            postgres(),
            SUPERUSER,
            password,
            buffers,
            walOption);
  }

  void startEtcd() {
    start("etcd", List.of(program("etcd"), "--config-file", file("etcd.yaml").toString()));
  }

  /**
   * Patroni takes a killed postmaster for running until it is reaped. The process 1 of a container
   * may need seconds for that, so tini does it at once, as systemd would.
   */
  void startPatroni() {
    List<String> command = new ArrayList<>(List.of(program("tini"), "-s", "--"));
    command.addAll(patroni.command());
    command.add(file("patroni.yaml").toString());
    start("patroni", command);
  }

  private static String program(String name) {
    return PatroniProgram.require(name).toString();
  }

  private synchronized void start(String program, List<String> words) {
    List<String> command = new ArrayList<>(placement.commandPrefix(number));
    command.addAll(spec.user().wrapCommand(words));
    try {
      daemons.add(
          new ProgramRunner(command)
              .withOnlyEnvironment(Map.of("PATH", "/usr/bin:/bin", "LC_ALL", "C.UTF-8"))
              .inRootDirectory()
              .start(file(program + ".log")));
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot start %s: %s".formatted(program, e));
    }
  }

  void crashServer() {
    NodePostgres.findPostmaster(file("disk/data")).orElseThrow().destroyForcibly();
  }

  /** Kills all processes of this host. */
  synchronized void kill() {
    Stream.concat(
            daemons.stream().map(Process::toHandle),
            NodePostgres.findPostmaster(file("disk/data")).stream())
        .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
    daemons.forEach(daemon -> daemon.onExit().join());
    daemons.clear();
  }

  /** Also removes the shared memory that a killed server leaves. */
  void stop() {
    kill();
    NodePostgres.stop(spec.binDir(), spec.user(), file("disk/data"));
  }

  /** Returns Patroni's status if this health check passes, such as {@code primary}. */
  Optional<JsonObject> check(String role) {
    return json(request(REST, "/" + role).timeout(ANSWER));
  }

  /** Orders a switchover from this host, and waits for Patroni's answer. */
  void switchover(PatroniHost to) {
    order(
        REST,
        "/switchover",
        "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(name(), to.name()));
  }

  /** Returns the status of this host's etcd; empty unless it knows a leader. */
  Optional<JsonObject> etcd() {
    return json(post(ETCD_CLIENTS, "/v3/maintenance/status", "{}").timeout(ANSWER))
        .filter(status -> status.has("leader"));
  }

  boolean leadsEtcd() {
    return etcd().filter(s -> s.get("leader").getAsString().equals(memberId(s))).isPresent();
  }

  void transferEtcdLeadership(PatroniHost to) {
    order(
        ETCD_CLIENTS,
        "/v3/maintenance/transfer-leadership",
        "{\"targetID\": \"%s\"}".formatted(memberId(to.etcd().orElseThrow())));
  }

  private static String memberId(JsonObject status) {
    return status.getAsJsonObject("header").get("member_id").getAsString();
  }

  private HttpRequest.Builder request(int port, String path) {
    return HttpRequest.newBuilder(URI.create(url(port) + path));
  }

  private HttpRequest.Builder post(int port, String path, String body) {
    return request(port, path).POST(HttpRequest.BodyPublishers.ofString(body));
  }

  private void order(int port, String path, String body) {
    Optional<HttpResponse<String>> answer = send(post(port, path, body).timeout(ORDER));
    // Patroni gives that answer after 20 s, and goes on with a slow switchover.
    if (answer.filter(a -> a.statusCode() == OK || a.body().contains("status unknown")).isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "%s on %s failed: %s; the logs are in %s"
              .formatted(
                  path,
                  name(),
                  answer.map(HttpResponse::body).orElse("no answer"),
                  spec.directory()));
    }
  }

  private Optional<JsonObject> json(HttpRequest.Builder request) {
    return send(request)
        .filter(answer -> answer.statusCode() == OK)
        .map(answer -> JsonParser.parseString(answer.body()).getAsJsonObject());
  }

  private Optional<HttpResponse<String>> send(HttpRequest.Builder request) {
    try {
      return Optional.of(http.send(request.build(), HttpResponse.BodyHandlers.ofString()));
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(Exit.FAILED, "interrupted");
    }
  }
}
