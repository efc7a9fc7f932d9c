package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.TestedVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class SessionOptionsTest {

  @Test
  void thePlaybooksHaveTheSettingsOfTheAgent() throws IOException {
    String playbooks = Files.readString(Path.of("../ansible/plugins/module_utils/session.py"));
    String agent = SessionOptions.forSuperuser(TestedVersions.NEWEST);

    assertThat(
            Pattern.compile("\"(\\w+=[^\"]*)\"")
                .matcher(playbooks)
                .results()
                .map(found -> found.group(1)))
        .containsExactlyInAnyOrder(agent.substring("-c ".length()).split(" -c ", -1));
  }
}
