package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows docs/guides/staging.md in one shell. */
@Tag("nightly")
class StagingGuideIT extends OnFreshHosts {

  private static final Path GUIDES = Path.of("../../docs/guides");
  private static final String DSN = "DB=$(primacy dsn --database shop)\n";
  private static final int BLOCKS_BEFORE_POWER_LOSS = 6;

  @Test
  void eachFaultEndsAsTheGuideSays() throws IOException, InterruptedException {
    choosePostgresql();
    String _ = shell(commands(GUIDES.resolve("ansible.md")).get(1));
    String _ = shell("for n in 1 2 3; do ssh pg$n 'dpkg -i /var/cache/nftables/*.deb'; done");
    List<String> blocks = new ArrayList<>(commands(GUIDES.resolve("staging.md")));
    blocks.add(BLOCKS_BEFORE_POWER_LOSS, cutPowerOfPrimary());
    blocks.set(0, blocks.getFirst().replace(DSN, DSN + addAddresses()));
    blocks.addFirst("trap 'rm -f writing' EXIT");

    String said = shell(String.join("\n", blocks));

    System.out.println(said);
    assertThat(find("lost rows: (.*)", said)).hasSize(8).containsOnly("0");
    List<String> primaries = find("primary: (.*)", said);
    assertThat(IntStream.range(1, 8).mapToObj(i -> !primaries.get(i).equals(primaries.get(i - 1))))
        .as("which faults have moved the primary")
        .containsExactly(true, true, false, true, true, false, false);
    List<String> gaps = find("longest write gap: (.*) s", said);
    assertThat(Double.valueOf(gaps.get(6))).as("the gap without managers").isLessThan(10);
    assertThat(Double.valueOf(gaps.get(7))).as("the gap without standbys").isGreaterThan(19);
    assertThat(shell("cat evidence/primacy.txt")).contains("failover").doesNotContain("Usage:");
  }

  /** Returns a command that adds the hosts' addresses, because this machine cannot look them up. */
  private static String addAddresses() {
    String replacements =
        DebianHosts.NAMES.stream()
            .map(name -> "s/%s/%s/".formatted(name, DebianHosts.address(name)))
            .collect(Collectors.joining(";"));
    return "DB=\"$DB $(grep -o 'host=[^ ]*' <<<$DB | sed 's/host/hostaddr/;%s')\"\n"
        .formatted(replacements);
  }

  /** Returns the commands for the step that the guide leaves to a hypervisor. */
  private static String cutPowerOfPrimary() {
    StringBuilder script = new StringBuilder("declare -A containers\n");
    for (String name : DebianHosts.NAMES) {
      script.append("containers[%s]=%s\n".formatted(name, hosts.orElseThrow().id(name)));
    }
    return script
        + "off=${containers[$(primary)]}; docker kill $off; sleep 30; docker start $off; report";
  }

  private static List<String> find(String line, String said) {
    return Pattern.compile("(?m)^" + line + "$")
        .matcher(said)
        .results()
        .map(m -> m.group(1))
        .toList();
  }
}
