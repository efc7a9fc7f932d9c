package dev.primacy.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import org.junit.jupiter.api.Test;

final class LineWrapperTest {

  private static final String TEXT =
      """
        NODE  ADDRESS         ROLE     STATE      VERDICT
        too few standbys would be left to acknowledge commits

        problem   writes have been waiting for twenty seconds
        to end it: primacy resume orders --node n2; or wait
        type: primacy config set orders synchronous.fallback=10s\
      """;

  @Test
  void breaksAtSpacesButNotInTablesOrCommands() {
    assertThat(LineWrapper.wrap(TEXT, 40))
        .isEqualTo(
            """
              NODE  ADDRESS         ROLE     STATE      VERDICT
              too few standbys would be left to
                acknowledge commits

              problem   writes have been waiting for
                        twenty seconds
              to end it:
                primacy resume orders --node n2; or
                wait
              type:
                primacy config set orders synchronous.fallback=10s\
            """);
  }

  @Test
  void coloursTakeNoRoom() {
    TerminalCapabilities style = new TerminalCapabilities(true, true);
    assertThat(LineWrapper.wrap(style.colorize(Tone.BAD, "  one two three"), 9))
        .isEqualTo(style.colorize(Tone.BAD, "  one two\n    three"));
  }
}
