package dev.primacy.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ShadowedRulesTest {

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | host all all 10.0.0.0/8 md5; host a,b c 10.1.0.0/16 reject
          true  | host all all 10.0.0.0 255.0.0.0 reject; hostssl a c 10.1.2.3/32 md5
          true  | host all all ::/0 trust # old; host a c fd00::/8 md5
          true  | host all all samenet md5; hostssl a c samenet md5 clientcert=verify-full
          true  | local all "postgres" peer; local all postgres md5
          true  | hostssl replication "r" all md5; hostnossl all,replication "r" all reject; host replication r x.example reject
          false | hostssl replication "r" all scram-sha-256; hostnossl all,replication "r" all reject; host replication r 0.0.0.0/0 md5
          false | host all all 10.1.0.0/16 reject; host all all 10.0.0.0/8 md5
          false | host all all 0.0.0.0/0 reject; host all all ::1/128 md5
          false | host all all 0.0.0.0/0 reject; host all all samenet md5
          false | host all all all reject; host replication r all md5
          false | host all all all reject; local all all peer
          false | hostnossl all all all reject; host all all all md5
          false | host a all all reject; host a,b all all md5
          false | host "all" all all reject; host a all all md5
          false | host all +staff all reject; host all bob all md5
          false | host all all all reject; host a c all reject
          false | include x; # host all all all reject; host; host a b 1.2.3.4/99999999999 md5; host a c all md5
          """)
  void namesARuleOnlyIfEarlierLinesDecideAllItsLoginsDifferently(boolean isNamed, String file) {
    List<String> lines = List.of(file.split("; ", -1));
    assertThat(ShadowedRules.find(lines, Set.of(lines.getLast()))).hasSize(isNamed ? 1 : 0);
  }

  @Test
  void showsNoOptions() {
    List<String> lines =
        List.of(
            "host all all all ldap ldapbindpasswd=hush", "host a b all radius radiussecrets=hush");
    assertThat(ShadowedRules.find(lines, Set.copyOf(lines)))
        .singleElement()
        .asString()
        .doesNotContain("hush");
  }
}
