package dev.primacy.agent.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.AutoConf;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsPlanTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                        | file               | role    | rule      | unloaded | steps
          all is as wanted              | fsync=on rule=b    | primary | rule=b    | false    | ''
          others' settings stay         | fsync=on port=1    | primary | ''        | false    | ''
          a constant was changed        | fsync=off rule=b   | primary | rule=b    | false    | report off, write {fsync=on}
          a later line counts           | fsync=on fsync=off | primary | ''        | false    | report off, write {fsync=on}
          a constant was reset          | rule=b             | primary | rule=b    | false    | write {fsync=on}
          a primary's rule was changed  | fsync=on rule=c    | primary | rule=b    | false    | drop proof
          all was reset                 | ''                 | primary | rule=b    | false    | drop proof, write {fsync=on}
          no rule is proven yet         | fsync=on rule=c    | primary | ''        | false    | ''
          a standby has its sentinel    | fsync=on rule=none | standby | rule=none | false    | ''
          a standby's rule was reset    | fsync=on           | standby | rule=none | false    | write {fsync=on, rule=none}
          a former primary has its rule | fsync=on rule=b    | standby | rule=none | false    | write {fsync=on, rule=none}
          it was started by hand        | fsync=on           | primary | ''        | true     | reload
          a write reloads by itself     | ''                 | primary | ''        | true     | write {fsync=on}
          """)
  void plans(String name, String file, String role, String rule, boolean unloaded, String steps) {
    var facts =
        new SettingsPlan.Facts(
            AutoConf.parse(file.replace(' ', '\n')), role.equals("standby"), unloaded);
    var wanted = new SettingsPlan.Wanted(Map.of("fsync", "on"), AutoConf.parse(rule).settings());
    assertThat(
            SettingsPlan.compute(facts, wanted).stream()
                .map(SettingsPlanTest::format)
                .collect(Collectors.joining(", ")))
        .as(name)
        .isEqualTo(steps);
  }

  private static String format(SettingsPlan.Step step) {
    return switch (step) {
      case SettingsPlan.Report report -> "report " + report.byHand();
      case SettingsPlan.DropProof _ -> "drop proof";
      case SettingsPlan.Write write -> "write " + write.settings();
      case SettingsPlan.Reload _ -> "reload";
    };
  }
}
