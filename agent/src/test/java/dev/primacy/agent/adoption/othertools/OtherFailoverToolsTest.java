package dev.primacy.agent.adoption.othertools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OtherFailoverToolsTest {

  @TempDir private Path root;
  private OtherFailoverTools ours;
  private OtherFailoverTools neighbours;

  @BeforeEach
  void makeTwoClusters() throws IOException {
    for (String name : List.of("a", "b")) {
      write(name + "/postgres/PG_VERSION", "15");
      write(name + "/postgres/patroni.dynamic.json", "{}");
    }
    Files.createSymbolicLink(root.resolve("link"), root.resolve("a"));
    write(
        "conf/a.yml",
        "\uFEFFpostgresql:\r\n  data_dir: 'ROOT/link/postgres/' # here\n#  data_dir: ROOT/b/postgres\nraft:\n  data_dir: ROOT/b/postgres\n");
    write("repmgr.conf", "data_directory = 'ROOT/a/postgres'\n");
    ours = new OtherFailoverTools(root.resolve("a/postgres"), root);
    neighbours = new OtherFailoverTools(root.resolve("b/postgres"), root);
  }

  @ParameterizedTest
  @CsvSource({
    "patroni conf/a.yml, Patroni",
    "patroni conf, Patroni",
    "repmgrd -f repmgr.conf --daemonize=false, repmgrd",
    "pg_autoctl run --pgdata a/postgres, pg_autoctl",
    "stolon-keeper --data-dir=a, stolon"
  })
  void findsAToolOnlyForItsOwnDataAndWhileItRuns(String command, String name) throws IOException {
    try (var _ = IdleProgram.start(root, command)) {
      assertThat(ours.find())
          .extracting(OtherFailoverTools.Found::problem)
          .containsExactly(name + " runs for this data directory");
      assertThat(neighbours.find()).isEmpty();
    }
    assertThat(ours.find()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "patronictl -c conf/a.yml list",
    "less patroni conf/a.yml",
    "patroni conf/a.yml --validate-config",
    "pg_autoctl watch --pgdata a/postgres"
  })
  void anOperatorsCommandIsNoDaemon(String command) throws IOException {
    try (var _ = IdleProgram.start(root, command)) {
      assertThat(ours.find()).isEmpty();
    }
  }

  @Test
  void aToolWithUnknownDataCountsWhereItHasLeftItsFile() throws IOException {
    write("a/keeperstate", "");
    try (var _ = IdleProgram.start(root, "stolon-keeper")) {
      assertThat(ours.find()).singleElement().asString().contains("cannot read");
      assertThat(neighbours.find()).isEmpty();
    }
  }

  @Test
  void pacemakerCountsOnlyForItsResources() throws IOException {
    try (var _ = IdleProgram.start(root, "pacemakerd")) {
      assertThat(ours.describeManualCheck()).isPresent();
      write(
          "var/lib/pacemaker/cib/cib.xml",
          "<nvpair id=\"p\" name=\"pgdata\" value=\"ROOT/a/postgres\"/>");
      assertThat(ours.find())
          .extracting(OtherFailoverTools.Found::name)
          .containsExactly("Pacemaker");
      assertThat(neighbours.find()).isEmpty();
    }
    assertThat(ours.find()).isEmpty();
  }

  @Test
  void findsAnEnabledUnitUnlessItIsMaskedOrLacksItsFile() throws IOException {
    write("lib/patroni@.service", "[Service]\nExecStart=/usr/bin/patroni ROOT/conf/%i.yml\n");
    Path enabled =
        Files.createDirectories(root.resolve("etc/systemd/system/multi-user.target.wants"));
    for (String unit : List.of("patroni@a.service", "patroni@missing.service")) {
      Files.createSymbolicLink(enabled.resolve(unit), root.resolve("lib/patroni@.service"));
    }
    assertThat(ours.find())
        .extracting(OtherFailoverTools.Found::remedy)
        .containsExactly("systemctl disable patroni@a.service");
    assertThat(neighbours.find()).isEmpty();

    write("etc/systemd/system/patroni@a.service", "");
    assertThat(ours.find()).isEmpty();
  }

  @Test
  void aToolIsAFindingOnlyOnAManagedNode() throws IOException {
    AtomicBoolean isManaged = new AtomicBoolean();
    try (var _ = IdleProgram.start(root, "patroni conf/a.yml");
        var watch = new OtherFailoverToolsWatch(root.resolve("a/postgres"), isManaged::get)) {
      watch.scan();
      assertThat(watch.findings()).isEmpty();
      isManaged.set(true);
      watch.scan();
      assertThat(watch.findings())
          .singleElement()
          .matches(found -> !found.getWarning() && found.getName().equals("Patroni"));
    }
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text.replace("ROOT", root.toString()));
  }
}
