package dev.primacy.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HostConfigurationTest {

  private static final String GOOD =
      """
      insecure_network: accepted
      manager:
        id: m1
        data_dir: /var/lib/primacy/manager
        peers:
          - {id: m1, api: "10.0.0.11:7400", raft: "10.0.0.11:7401", http: "10.0.0.11:7402"}
          - {id: m2, api: "10.0.0.12:7400", raft: "10.0.0.12:7401", http: "10.0.0.12:7402"}
          - {id: m3, api: "10.0.0.13:7400", raft: "10.0.0.13:7401", http: "10.0.0.13:7402"}
      agent:
        cluster: orders
        node: pg1
        managers: ["10.0.0.11:7400", "10.0.0.12:7400", "10.0.0.13:7400"]
        state_dir: /var/lib/primacy/agent
        http: "10.0.0.11:8008"
        postgres:
          bin_dir: BIN
          data_dir: /var/lib/postgresql/15/main
          listen: "10.0.0.11:5432"
          replication: {user: repl, password_file: SECRET}
          parameters: {shared_buffers: 4GB}
        tags: {zone: a, promotion: prefer_not}
      """;

  @TempDir private Path home;
  private Path file;

  @BeforeEach
  void writeFilesBeside() throws IOException {
    file = home.resolve("primacy.yaml");
    Files.createFile(
        Files.createDirectory(home.resolve("bin")).resolve("postgres"),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
    Path secret =
        Files.createFile(
            home.resolve("secret"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(secret, "s3cret\n");
  }

  private static String withFence(String keys) {
    return GOOD.replace(
        "  peers:",
        "  fences: [{cluster: orders, node: pg1, program: /sbin/fence_x, %s}]\n  peers:"
            .formatted(keys));
  }

  @Test
  void readsAFenceCommand() throws IOException {
    String text = withFence("options: {plug: 7}, secrets_file: SECRET, timeout: 20s");
    FenceCommand command =
        good(HostConfiguration.readManagerSettings(write(text), Map.of()))
            .fences()
            .getFirst()
            .command();
    assertThat(command.options()).isEqualTo(Map.of("plug", "7"));
    assertThat(command.secretsFile()).contains(home.resolve("secret"));
    assertThat(command.timeout()).hasSeconds(20);
  }

  @ParameterizedTest
  @CsvSource({"action: reboot, leave the action", "password: s3cret, secrets_file"})
  void refusesAnOptionOfAFenceCommand(String option, String fix) throws IOException {
    assertThat(
            HostConfiguration.readManagerSettings(
                write(withFence("options: {%s}".formatted(option))), Map.of()))
        .isInstanceOf(HostConfiguration.Result.Bad.class)
        .asString()
        .contains(fix)
        .doesNotContain("s3cret");
  }

  @Test
  void readsAManager() throws IOException {
    ManagerSettings manager = good(HostConfiguration.readManagerSettings(write(GOOD), Map.of()));
    assertThat(manager.self().raft()).hasToString("10.0.0.11:7401");
    assertThat(manager.peers())
        .extracting(peer -> peer.id().name())
        .containsExactly("m1", "m2", "m3");
    assertThat(manager.dataDir()).isEqualTo(Path.of("/var/lib/primacy/manager"));
  }

  @Test
  void aManagerIsInTheZoneOfItsAgentUnlessItHasItsOwn() throws IOException {
    assertThat(good(HostConfiguration.readManagerSettings(write(GOOD), Map.of())).zone())
        .isEqualTo("a");
    Path own = write(GOOD.replace("manager:\n", "manager:\n  zone: b\n"));
    assertThat(good(HostConfiguration.readManagerSettings(own, Map.of())).zone()).isEqualTo("b");
  }

  @Test
  void readsAnAgentAndFillsInTheDefaults() throws IOException {
    AgentSettings agent =
        good(HostConfiguration.readAgentSettings(write(GOOD), Map.of())).getFirst();
    assertThat(agent.managers()).hasSize(3);
    assertThat(agent.settings().zone()).isEqualTo("a");
    assertThat(agent.settings().promotion()).isEqualTo(PromotionPriority.PREFER_NOT);
    assertThat(agent.settings().address()).isEqualTo("10.0.0.11:5432");
    assertThat(agent.settings().replicationAddress()).isEqualTo("10.0.0.11:5432");
    LocalServerSettings postgres = agent.postgres();
    assertThat(postgres.hbaFile()).isEqualTo(Path.of("/var/lib/postgresql/15/main/pg_hba.conf"));
    assertThat(postgres.admin().socketDir()).isEqualTo(Path.of("/var/run/postgresql"));
    assertThat(postgres.replication().user()).isEqualTo("repl");
    assertThat(postgres.parameters()).containsEntry("shared_buffers", "4GB");
    assertThat(postgres.hba()).isEqualTo(LocalServerSettings.DEFAULT_HBA);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'127.0.0.1, 10.0.0.11,[::1]:5432'",
        "['127.0.0.1:5432', '10.0.0.11:5432', '[::1]:5432']"
      })
  void listensOnSeveralAddressesAndPublishesOneThatOthersReach(String listen) throws IOException {
    Path changed = write(GOOD.replace("\"10.0.0.11:5432\"", listen));
    AgentSettings agent = good(HostConfiguration.readAgentSettings(changed, Map.of())).getFirst();
    assertThat(agent.postgres().listenHosts()).containsExactly("10.0.0.11", "127.0.0.1", "::1");
    assertThat(agent.settings().address()).isEqualTo("10.0.0.11:5432");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "'a,b'", "'a:1,b:2'", "'a,,b:1'", "'a,0.0.0.0:1'", "'a,::1:5432'"})
  void refusesAddressesThatPostgresCouldNotBind(String listen) throws IOException {
    Path changed = write(GOOD.replace("\"10.0.0.11:5432\"", listen));
    assertThat(HostConfiguration.findProblems(changed, Map.of()))
        .singleElement()
        .asString()
        .contains("agent.postgres.listen");
  }

  @Test
  void readsSeveralAgentsOfOneHost() throws IOException {
    String text = GOOD.substring(GOOD.indexOf("agent:")).replace("agent:\n", "");
    String first = text.replaceFirst(" {2}cluster", "- cluster").indent(2);
    String second =
        first
            .replace("pg1", "pg2")
            .replace("5432", "5433")
            .replace("8008", "8009")
            .replace("15/main", "15/other")
            .replace("primacy/agent", "primacy/agent2");
    Path both = write("insecure_network: accepted\nagents:\n" + first + second);
    assertThat(good(HostConfiguration.readAgentSettings(both, Map.of())))
        .extracting(agent -> agent.node().name())
        .containsExactly("pg1", "pg2");

    Path shared =
        write(
            "insecure_network: accepted\nagents:\n"
                + first.replaceFirst("( +)state_dir", "$1watchdog: {device: /dev/watchdog}\n$0")
                + second.replaceFirst("( +)state_dir", "$1watchdog: {device: /dev/watchdog0}\n$0"));
    assertThat(HostConfiguration.readAgentSettings(shared, Map.of()))
        .asString()
        .contains("/dev/watchdog0 is used twice");
  }

  @Test
  void anEnvironmentVariableBeatsTheFile() throws IOException {
    Map<String, String> environment =
        Map.of(
            "PRIMACY_AGENT_NODE", "pg9",
            "PRIMACY_AGENT_MANAGERS", "[::1]:7400,10.0.0.12:7400",
            "PRIMACY_AGENT_POSTGRES_LISTEN", "[::1]:5999",
            "PRIMACY_AGENT_POSTGRES_ADMIN_USER", "dba",
            "PRIMACY_AGENT_POSTGRES_PARAMETERS", "{work_mem: 8MB}",
            "PRIMACY_AGENT_TAGS", "{reads: false}",
            "PRIMACY_MANAGER_PEERS_0_API", "10.0.0.99:7400",
            "PRIMACY_JAVA_HOME", "/not/ours");
    AgentSettings agent =
        good(HostConfiguration.readAgentSettings(write(GOOD), environment)).getFirst();
    assertThat(agent.node()).hasToString("pg9");
    assertThat(agent.managers()).hasToString("[[::1]:7400, 10.0.0.12:7400]");
    assertThat(agent.postgres().listen()).hasToString("[::1]:5999");
    assertThat(agent.postgres().admin().user()).isEqualTo("dba");
    assertThat(agent.postgres().parameters()).containsOnlyKeys("work_mem");
    assertThat(agent.settings().reads()).isFalse();
    ManagerSettings manager = good(HostConfiguration.readManagerSettings(write(GOOD), environment));
    assertThat(manager.self().api()).hasToString("10.0.0.99:7400");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a slip in a key             | node: pg1           | nod: pg1                       | 11:3: agent.nod: unknown key; did you mean node?
          the key that it hides       | node: pg1           | nod: pg1                       | 10:3: agent.node: is missing; write a name of the form
          a key of nowhere            | id: m1,             | id: m1, colour: red,           | 6:16: manager.peers[0].colour: unknown key; valid keys here: api, http, id, raft
          a key given twice           | node: pg1           | cluster: orders2               | 11:3: agent.cluster: is written twice, first at FILE:10:3; remove one
          an unknown section          | manager:            | manger:                        | 2:1: manger: unknown key; did you mean manager?
          a secret in the file        | password_file:      | password:                      | 19:31: agent.postgres.replication.password: unknown key; a secret must be in a file of its own: write password_file:
          a name with capitals        | node: pg1           | node: PG1                      | 11:9: agent.node: 'PG1' is not valid; write a name of the form [a-z0-9]
          a port beyond all ports     | 10.0.0.11:8008      | 10.0.0.11:88008                | 14:9: agent.http: '10.0.0.11:88008' is not valid; write "host:port"
          a relative path             | /var/lib/primacy/agent | lib/agent                       | 13:14: agent.state_dir: 'lib/agent' is not valid; write an absolute path
          a list for a word           | node: pg1           | node: [pg1]                    | 11:9: agent.node: is not a single value; write a name
          a word for a section        | {zone: a, promotion: prefer_not} | fast              | 21:9: agent.tags: is not a section; write `key: value`
          a word for a list           | ["10.0.0.11:7400", "10.0.0.12:7400", "10.0.0.13:7400"] | m1 | 12:13: agent.managers: is not a list; write [one, two]
          nothing where a word is due | cluster: orders     | cluster:                       | 10:3: agent.cluster: is missing; write a name
          an unknown promotion class  | prefer_not          | always                         | 21:30: agent.tags.promotion: 'always' is not valid; write prefer, neutral, prefer_not, must_not
          a start that is not there   | bin_dir: BIN        | bin_dir: BIN\\n    start: systemd:pg | 17:12: agent.postgres.start: 'systemd:pg' is not valid; write direct
          a manager not in its group  | id: m1\\n            | id: m7\\n                      | 6:5: manager.peers: does not list this manager, m7; add it, or correct manager.id
          a Raft limit without a unit | id: m1\\n            | id: m1\\n  raft: {election_timeout: 5}\\n | 4:28: manager.raft.election_timeout: '5' is not valid; write a duration from 300ms to 10s
          an even number of managers  | - {id: m3           | #                              | 6:5: manager.peers: lists 2 managers; list 3, 5 or 1
          two managers of one id      | {id: m3             | {id: m2                        | 6:5: manager.peers: m2 is listed twice; give each manager its own id
          two managers at one port    | 10.0.0.13:7401      | 10.0.0.12:7401                 | 6:5: manager.peers: 10.0.0.12:7401 is listed twice; give each its own port
          a state inside the data     | /var/lib/primacy/agent | /var/lib/postgresql/15/main/s | 13:14: agent.state_dir: is inside the data directory, which a clone replaces; choose
          one directory for two       | /var/lib/primacy/agent | /var/lib/primacy/manager    | 1:1: /var/lib/primacy/manager is used twice: manager.data_dir, and agent of orders/pg1: state_dir; change one
          one port for two            | 10.0.0.11:8008      | 10.0.0.11:7402                 | 1:1: 10.0.0.11:7402 is used twice: manager.peers http, and agent of orders/pg1: http; change one
          a setting of ours           | shared_buffers: 4GB | synchronous_commit: off        | 20:38: agent.postgres.parameters.synchronous_commit: is set by Primacy itself, to
          no name of a parameter      | shared_buffers: 4GB | "shared buffers": 4GB          | 20:36: agent.postgres.parameters.shared buffers: is not a valid parameter name; correct
          WAL without standbys        | shared_buffers: 4GB | wal_level: minimal             | 20:29: agent.postgres.parameters.wal_level: 'minimal' would make standbys impossible; write
          a rule that ends too early  | parameters: {shared_buffers: 4GB} | hba: ["host all all samenet"] | 20:10: agent.postgres.hba: 'host all all samenet' is too short for pg_hba.conf; write: host DATABASE
          a slip in a method          | parameters: {shared_buffers: 4GB} | hba: ["host all all 10.0.0.0 255.0.0.0 scram-sha256"] | 20:10: agent.postgres.hba: 'host all all 10.0.0.0 255.0.0.0 scram-sha256' has 'scram-sha256' where the login method belongs; did you mean scram-sha-256?
          trust                       | parameters: {shared_buffers: 4GB} | hba: ["host all all all trust"] | 20:10: agent.postgres.hba: 'host all all all trust' allows logins without a password; write scram
          a rule that is none         | parameters: {shared_buffers: 4GB} | hba: ["all all"]  | 20:10: agent.postgres.hba: 'all all' is not a line for pg_hba.conf; begin it with host
          an address that is nowhere  | listen: "10.0.0.11:5432" | listen: "0.0.0.0:5432"    | 18:13: agent.postgres.address: is missing, and clients cannot connect to 0.0.0.0:5432
          a socket path too long      | parameters: {shared_buffers: 4GB} | admin: {socket: /a/LONG} | 20:21: agent.postgres.admin.socket: makes the socket's path longer than the allowed 107 bytes
          no PostgreSQL there         | bin_dir: BIN        | bin_dir: /nowhere/bin          | 16:14: agent.postgres.bin_dir: contains no program `postgres` that this user may run; install
          no password there           | repl, password_file: SECRET | repl, password_file: /nowhere/p | 19:46: agent.postgres.replication.password_file: /nowhere/p does not exist; create
          a network without TLS       | insecure_network: accepted | #                       | 14:9: agent.http: 10.0.0.11:8008 can be reached from other hosts, but there is no TLS; name a directory with certificates at the top of the file (tls: /etc/primacy/tls), or bind
          the manager's network too   | insecure_network: accepted | #                       | 6:45: manager.peers[0].raft: 10.0.0.11:7401 can be reached
          another word for accepted   | insecure_network: accepted | insecure_network: yes   | 1:19: insecure_network: 'yes' is not valid; write accepted
          no certificate there        | insecure_network: accepted | tls: /nowhere           | 1:6: tls: /nowhere/agent-orders.pg1.pem does not exist; to create it: primacy cert issue
          TLS that is none            | insecure_network: accepted | tls: /nowhere\\ninsecure_network: accepted | 2:19: insecure_network: contradicts tls
          a tab                       | ^                   | a:\\tb: c                      | 1:
          an alias to nothing         | node: pg1           | node: *pg                      | 11:9: is not valid YAML: found undefined alias pg; correct this place
          """)
  void refuses(String why, String text, String by, String problem) throws IOException {
    String from = text.replace("\\n", "\n");
    String to = by.replace("\\n", "\n").replace("\\t", "\t").replace("LONG", "x".repeat(100));
    String changed = from.equals("^") ? to + "\n" + GOOD : GOOD.replace(from, to);
    assertThat(changed).as("the edit applies").isNotEqualTo(GOOD);
    List<String> problems = bad(HostConfiguration.readAgentSettings(write(changed), Map.of()));
    String expected = file + ":" + problem.replace("FILE", file.toString());
    assertThat(problems).as(why).anyMatch(line -> line.startsWith(expected));
  }

  /** PostgreSQL says what is wrong, and the file's line is added. */
  @Test
  void letsPostgresqlCheckItsParameters() throws IOException {
    Files.writeString(
        home.resolve("bin/postgres"),
        """
        #!/bin/sh
        [ "$1" != --describe-config ] || printf 'work_mem\\tuser\\n'
        ! grep -q wrok_mem "$4/postgresql.conf" ||
          echo 'LOG:  unrecognized configuration parameter "wrok_mem" in file "a" line 2'
        """);
    String text = GOOD.replace("shared_buffers: 4GB", "shared_buffers: 4GB, wrok_mem: 4MB");
    assertThat(bad(HostConfiguration.readAgentSettings(write(text), Map.of())))
        .containsExactly(
            file
                + ":20:49: agent.postgres.parameters.wrok_mem: PostgreSQL says: unrecognized"
                + " configuration parameter \"wrok_mem\"; did you mean work_mem?");
  }

  @Test
  void saysEverythingInOneRunAndInTheOrderOfTheFile() throws IOException {
    String text = GOOD.replace("id: m1\n", "id: M1\n").replace("node: pg1", "nod: pg1");
    List<String> problems = bad(HostConfiguration.readAgentSettings(write(text), Map.of()));
    assertThat(problems)
        .hasSize(3)
        .isSortedAccordingTo((a, b) -> Integer.compare(line(a), line(b)));
  }

  @Test
  void namesTheVariableThatIsWrong() throws IOException {
    Map<String, String> environment =
        Map.of("PRIMACY_AGENT_HTTP", "nowhere", "PRIMACY_AGENT_POSTGRES_LISTN", "[::1]:5999");
    assertThat(bad(HostConfiguration.readAgentSettings(write(GOOD), environment)))
        .containsExactly(
            "PRIMACY_AGENT_HTTP: agent.http: 'nowhere' is not valid;"
                + " write \"host:port\", with an IPv6 address in brackets",
            "PRIMACY_AGENT_POSTGRES_LISTN: matches no key of the configuration;"
                + " did you mean PRIMACY_AGENT_POSTGRES_LISTEN?");
  }

  @Test
  void aManagerDoesNotAskForFilesThatOnlyTheAgentMayRead() throws IOException {
    String text = GOOD.replace("SECRET", "/nowhere/password").replace("BIN", "/nowhere/bin");
    good(HostConfiguration.readManagerSettings(write(text), Map.of()));
  }

  @Test
  void aPasswordThatEverybodyReadsIsRefused() throws IOException {
    Files.setPosixFilePermissions(
        home.resolve("secret"), PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(bad(HostConfiguration.readAgentSettings(write(GOOD), Map.of())))
        .hasSize(1)
        .allMatch(line -> line.contains("can be read by every user; chmod 0640"));
  }

  @Test
  void asksForTheSectionOfTheProcess() throws IOException {
    Path agentOnly = write("insecure_network: accepted\n" + GOOD.substring(GOOD.indexOf("agent:")));
    assertThat(bad(HostConfiguration.readManagerSettings(agentOnly, Map.of())))
        .containsExactly(
            file + ":1:1: manager: is missing; add this section to run one on this host");
  }

  @Test
  void aFileThatIsNotThereIsAProblemToo() throws IOException {
    assertThat(bad(HostConfiguration.readManagerSettings(home.resolve("no.yaml"), Map.of())))
        .containsExactly(
            home.resolve("no.yaml")
                + ": does not exist; create it, or give another one with --config");
    assertThat(bad(HostConfiguration.readManagerSettings(home, Map.of()))).hasSize(1);
    assertThat(bad(HostConfiguration.readManagerSettings(write(""), Map.of()))).hasSize(1);
    Files.write(file, new byte[] {(byte) 0xff, (byte) 0xfe, 'a'});
    assertThat(bad(HostConfiguration.readManagerSettings(file, Map.of())))
        .containsExactly(file + ": is not UTF-8; save it as UTF-8");
  }

  private Path write(String text) throws IOException {
    return Files.writeString(
        file,
        text.replace("SECRET", home.resolve("secret").toString())
            .replace("BIN", home.resolve("bin").toString()));
  }

  private int line(String problem) {
    return Integer.parseInt(problem.substring(file.toString().length() + 1).split(":", 2)[0]);
  }

  private static <T> T good(HostConfiguration.Result<T> result) {
    return switch (result) {
      case HostConfiguration.Result.Good<T>(T settings) -> settings;
      case HostConfiguration.Result.Bad<T>(List<ConfigurationProblem> problems) ->
          throw new AssertionError(problems.toString());
    };
  }

  private static <T> List<String> bad(HostConfiguration.Result<T> result) {
    return switch (result) {
      case HostConfiguration.Result.Good<T> _ -> throw new AssertionError("nothing was found");
      case HostConfiguration.Result.Bad<T>(List<ConfigurationProblem> problems) ->
          problems.stream().map(ConfigurationProblem::toString).toList();
    };
  }
}
