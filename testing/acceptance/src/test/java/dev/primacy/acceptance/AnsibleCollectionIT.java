package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.ConnectionString.Target;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the files of the Ansible collection. */
class AnsibleCollectionIT {

  private static final Path COLLECTION = Path.of("../../ansible");
  private static final int MOST_VARIABLES = 36;

  @Test
  void satisfiesTheLinter(@TempDir Path directory) throws IOException, InterruptedException {
    String _ = run(directory, "ansible-lint", "--offline", "--nocolor", "--profile", "production");
  }

  /** Otherwise a dry run during an election says that it would create the cluster. */
  @Test
  void aDryRunWaitsForTheManagersOfAnExistingCluster(@TempDir Path directory)
      throws IOException, InterruptedException {
    Files.createFile(directory.resolve("orders.applied.yaml"));
    Files.writeString(
        directory.resolve("status"),
        """
        mkdir "$0.asked" && role=FOLLOWER || role=LEADER
        echo '{"managers": [{"role": "MANAGER_ROLE_'$role'"}], "clusters": [{"name": "orders"}]}'
        """);
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"), "[primacy_managers]\npg1\n[primacy_nodes]\npg1\n");
    Path playbook =
        Files.writeString(
            directory.resolve("ask.yml"),
            """
            - hosts: all
              gather_facts: false
              vars:
                primacy_cluster: orders
                primacy_awaited: the managers
                primacy_certificates: "{{ playbook_dir }}"
                primacy_command: sh {{ playbook_dir }}/status
              tasks:
                - import_role: {name: primacy.postgresql.host, tasks_from: status}
                - debug: {var: primacy_status_of_cluster}
            """);
    assertThat(
            run(
                directory,
                "ansible-playbook",
                "--check",
                "-i",
                hosts.toString(),
                playbook.toString()))
        .contains("\"name\": \"orders\"");
  }

  @Test
  void anInstallationAndAnUpgradeRefuseAnUntestedPostgresql(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            """
            [primacy_managers]
            pg1
            [primacy_nodes]
            pg1 primacy_cluster=orders primacy_postgresql_version=14
            pg2 primacy_cluster=orders primacy_postgresql_version=20
            """);
    Path playbook =
        Files.writeString(
            directory.resolve("untested.yml"),
            """
            - hosts: all
              gather_facts: false
              connection: local
              vars:
                ansible_python_interpreter: /usr/bin/python3
                primacy_address: 192.0.2.1
                primacy_package: primacy.deb
                primacy_certificates: "{{ playbook_dir }}"
              tasks:
                - block: [import_role: {name: primacy.postgresql.host}]
                  rescue: [debug: {msg: "site: {{ ansible_failed_result.msg }}"}]
                - block: [import_role: {name: primacy.postgresql.major_upgrade, tasks_from: begin}]
                  rescue: [debug: {msg: "upgrade: {{ ansible_failed_result.msg }}"}]
            """);

    assertThat(
            run(
                directory,
                "ansible-playbook",
                "--check",
                "-i",
                hosts.toString(),
                playbook.toString()))
        .contains(
            "site: This node would run PostgreSQL 14, but Primacy is tested only",
            "site: This node would run PostgreSQL 20, but Primacy is tested only",
            "upgrade: This node would run PostgreSQL 20, but Primacy is tested only")
        .doesNotContain("changed:");
  }

  @Test
  void aStandbyClusterNeedsNoPrimaryAndGetsNoRoles(@TempDir Path directory)
      throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("status"),
        """
        echo '{"managers": [{"role": "MANAGER_ROLE_LEADER"}], "clusters": [{"name": "orders", "phase": "PHASE_FOLLOWING", "primary": ""}]}'
        """);
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "[primacy_managers]\npg1\n[primacy_nodes]\npg1 primacy_cluster=orders\n");
    Path playbook =
        Files.writeString(
            directory.resolve("install.yml"),
            """
            - hosts: all
              gather_facts: false
              vars:
                primacy_wait_timeout: 0
                primacy_roles: [{name: app, password: secret}]
                primacy_configuration: {source: {hosts: east1}}
                primacy_certificates: "{{ playbook_dir }}"
                primacy_command: sh {{ playbook_dir }}/status
              tasks:
                - assert: {that: primacy_is_standby_cluster}
                - import_role: {name: primacy.postgresql.databases}
                - import_role: {name: primacy.postgresql.host, tasks_from: summary}
            """);

    assertThat(run(directory, "ansible-playbook", "-i", hosts.toString(), playbook.toString()))
        .contains("orders is a standby cluster");
  }

  @Test
  void eachStringOfTheExampleHasTwoHostsAndTheOptionsOfDsn(@TempDir Path directory)
      throws IOException, InterruptedException {
    var nodes =
        new ConnectionString(
            List.of(new Address("pg1", 5432), new Address("pg2", 5432)), "", "", "");
    Files.writeString(
        directory.resolve("primacy"),
        "case $* in *--readers) echo '%s' ;; dsn*) echo '%s' ;; esac"
            .formatted(nodes.withTarget(Target.STANDBY), nodes));
    Path hosts = Files.copy(COLLECTION.resolve("example.yml"), directory.resolve("hosts.yml"));
    Path playbook =
        Files.writeString(
            directory.resolve("summary.yml"),
            """
            - hosts: pg1
              gather_facts: false
              vars:
                primacy_virtual_ip: 192.0.2.1
                primacy_logins: [{database: shop, user: app}]
                primacy_pgbouncer_port: 6432
                primacy_certificates: "{{ playbook_dir }}"
                primacy_command: sh {{ playbook_dir }}/primacy
              tasks:
                - import_role: {name: primacy.postgresql.host, tasks_from: summary}
            """);
    BiFunction<String, Target, String> psql =
        (addresses, target) ->
            "psql '%s dbname=shop user=app'"
                .formatted(
                    nodes.withTarget(target).toString().replaceFirst("\\S+ \\S+", addresses));

    assertThat(run(directory, "ansible-playbook", "-i", hosts.toString(), playbook.toString()))
        .contains(
            psql.apply("host=pg1,pg2 port=6432", Target.PGBOUNCER),
            psql.apply("host=pg2,pg3 port=5000", Target.PRIMARY),
            psql.apply("host=192.0.2.1 port=5432", Target.PRIMARY),
            psql.apply("host=pg1,pg2 port=5432,5432", Target.PRIMARY),
            psql.apply("host=pg1,pg2 port=6432", Target.PGBOUNCER).replace("=shop", "=shop_ro"),
            psql.apply("host=pg2,pg3 port=5001", Target.STANDBY),
            psql.apply("host=pg1,pg2 port=5432,5432", Target.STANDBY))
        .doesNotContain("Only one host");
  }

  @Test
  void eachClusterGetsItsOwnReplicationPassword(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "[primacy_nodes]\npg1 primacy_cluster=orders\npg2 primacy_cluster=wages\n");
    Path playbook =
        Files.writeString(
            directory.resolve("passwords.yml"),
            """
            - hosts: all
              gather_facts: false
              vars:
                ansible_python_interpreter: /usr/bin/python3
                primacy_certificates: "{{ playbook_dir }}"
              tasks:
                - import_role: {name: primacy.postgresql.host, tasks_from: status}
                  when: false # only for its variables
                - import_role: {name: primacy.postgresql.certificates, tasks_from: password}
            """);

    String _ =
        run(
            directory,
            "ansible-playbook",
            "--extra-vars={primacy_certificates_exist: false}", // copies nothing to the hosts
            "-i",
            hosts.toString(),
            playbook.toString());

    assertThat(Files.readString(directory.resolve("orders.replication.password")))
        .isNotBlank()
        .isNotEqualTo(Files.readString(directory.resolve("wages.replication.password")));
  }

  @Test
  void rootOperatesOnlyItsOwnClusterUnlessItsHostHasAManager(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            """
            [primacy_managers]
            pg1
            [primacy_nodes]
            pg1 primacy_cluster=orders
            pg2.a primacy_cluster=orders
            pg2.b primacy_cluster=wages
            """);
    Path playbook =
        Files.writeString(
            directory.resolve("root.yml"),
            """
            - hosts: all
              gather_facts: false
              tasks:
                - import_role: {name: primacy.postgresql.host, tasks_from: status}
                  when: false # only for their variables
                - import_role: {name: primacy.postgresql.certificates, tasks_from: password}
                  when: false
                - debug: {msg: "{{ primacy_root_certificate.holder }} in {{ primacy_root_certificate.file }}"}
            """);

    assertThat(run(directory, "ansible-playbook", "-i", hosts.toString(), playbook.toString()))
        .contains(
            "operator root-pg1 in nodes/operator-root-pg1.pem",
            "operator root-orders.pg2 --clusters orders in nodes/operator-root-orders.pg2.pem",
            "operator root-wages.pg2 --clusters wages in nodes/operator-root-wages.pg2.pem");
  }

  /** This machine's Ansible is the older one, which evaluates templates in more places. */
  @Test
  void noPlaybookTrustsAHostThatLies(@TempDir Path directory)
      throws IOException, InterruptedException {
    String _ =
        run(directory, "/usr/bin/python3", "-B", findCases("lying_host.py"), "ansible-playbook");
  }

  @Test
  @Tag("nightly")
  void noPlaybookTrustsAHostThatLiesWithTheAnsibleOfTheHosts(@TempDir Path directory)
      throws IOException, InterruptedException {
    assertThat(DebianHosts.obstacle()).isEmpty();
    List<String> command =
        new ArrayList<>(List.of("/usr/bin/python3", "-B", findCases("lying_host.py")));
    command.addAll(DebianHosts.fromImage("ansible-playbook"));
    String _ = run(directory, command.toArray(String[]::new));
  }

  /** The cases change /etc, so they run in a container. */
  @Test
  void theModulesTellWhatAHostHas(@TempDir Path directory)
      throws IOException, InterruptedException {
    assertThat(DebianHosts.obstacle()).isEmpty();
    String _ =
        run(
            directory,
            "docker",
            "run",
            "--rm",
            "--network=none",
            "--env=PYTHONPATH=/collection",
            "--volume=%s:/collection:ro".formatted(COLLECTION.toRealPath()),
            "--volume=%s:/cases.py:ro".formatted(findCases("host_modules.py")),
            DebianHosts.IMAGE,
            "python3",
            "-B",
            "/cases.py");
  }

  private static String findCases(String file) throws IOException {
    return Path.of("src/test/resources", file).toRealPath().toString();
  }

  /** Without pipelining, a task's input is Ansible's terminal, which also carries its result. */
  @Test
  void noCommandOfPostgresGetsTheInputOfItsTask(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path playbook =
        Files.writeString(
            directory.resolve("input.yml"),
            """
            - hosts: localhost
              gather_facts: false
              tasks:
                - import_role: {name: primacy.postgresql.host, tasks_from: status}
                  when: false # only for its variables
                - shell: {cmd: "{{ primacy_as_postgres }} cat </etc/passwd", chdir: /}
                  register: copy
                  failed_when: copy.rc != 0 or copy.stdout != ''
            """);
    String _ = run(directory, "ansible-playbook", playbook.toString());

    try (Stream<Path> files = Files.walk(COLLECTION.resolve("roles"))) {
      for (Path file : files.filter(each -> each.toString().contains("/tasks/")).toList()) {
        assertThat(Pattern.compile("- name:").splitAsStream(Files.readString(file)))
            .filteredOn(task -> task.contains("primacy_as_postgres_with_input"))
            .allSatisfy(task -> assertThat(task).containsAnyOf(" stdin:", "<%s"));
      }
    }
  }

  @Test
  void theRoleDatabasesLeaksNoSecretAndRunsNoCodeOfAnOwner(@TempDir Path directory)
      throws IOException, InterruptedException {
    String cases = findCases("create_roles.py");
    String _ = run(directory, "env", "PYTHONPATH=.", "/usr/bin/python3", "-B", cases);
  }

  @Test
  void anAdoptionTakesNoPathThatAScriptWouldRun(@TempDir Path directory)
      throws IOException, InterruptedException {
    String cases = findCases("adopted_paths.py");
    String _ = run(directory, "env", "PYTHONPATH=.", "/usr/bin/python3", "-B", cases);
  }

  /**
   * The cases are in Python, as the steps are. Their PgBouncer and firewall need a network of their
   * own.
   */
  @Test
  void patchingRebootsOnlyWhatTheClusterCanSpare(@TempDir Path directory)
      throws IOException, InterruptedException {
    String cases = findCases("patch_steps.py");
    String _ =
        run(
            directory,
            "unshare",
            "--net",
            "env",
            "PYTHONPATH=plugins/modules",
            "/usr/bin/python3",
            "-B",
            cases);
  }

  /** An option on the command line would overrule pgBackRest's configuration. */
  @Test
  void theOperatorDecidesOnStartFast() {
    assertThat(COLLECTION.resolve("roles/backup/vars/main.yml"))
        .content()
        .contains("primacy_backup_command")
        .doesNotContain("start-fast");
  }

  @Test
  void onlyThePrimaryRunsTheBackup(@TempDir Path directory)
      throws IOException, InterruptedException {
    String cases = findCases("backup_condition.py");
    String _ = run(directory, "unshare", "--net", "/usr/bin/python3", "-B", cases);
  }

  @Test
  void aBackupThatFailsOrDoesNotRunIsReported(@TempDir Path directory)
      throws IOException, InterruptedException {
    String _ = run(directory, "/usr/bin/python3", "-B", findCases("backup_check.py"));
  }

  private static String run(Path directory, String... command)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(command));
    if (words.getFirst().equals("ansible-playbook")) {
      assertThat(DebianHosts.obstacle()).isEmpty();
      words.addAll(0, DebianHosts.fromImage(words.removeFirst()));
    }
    ProcessBuilder builder =
        new ProcessBuilder(words).directory(COLLECTION.toFile()).redirectErrorStream(true);
    Path parent = Files.createDirectories(directory.resolve("ansible_collections/primacy"));
    Files.createSymbolicLink(parent.resolve("postgresql"), COLLECTION.toRealPath());
    builder.environment().put("ANSIBLE_COLLECTIONS_PATH", directory.toString());
    builder.environment().put("ANSIBLE_INJECT_FACT_VARS", "false");
    builder.environment().put("LC_ALL", "C.UTF-8");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  void documentsEachVariable() throws IOException {
    Set<String> documented = names("argument_specs.yml", "(?m)^ +(primacy_\\w+):$");
    assertThat(documented)
        .containsAll(names("defaults/main.yml", "(?m)^(primacy_\\w+):"))
        .hasSizeLessThanOrEqualTo(MOST_VARIABLES);
  }

  private static Set<String> names(String file, String pattern) throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.walk(COLLECTION.resolve("roles"))) {
      for (Path path :
          files.filter(f -> f.endsWith(file)).sorted(Comparator.naturalOrder()).toList()) {
        Pattern.compile(pattern)
            .matcher(Files.readString(path))
            .results()
            .map((MatchResult name) -> name.group(1))
            .forEach(names::add);
      }
    }
    assertThat(names).isNotEmpty();
    return names;
  }
}
