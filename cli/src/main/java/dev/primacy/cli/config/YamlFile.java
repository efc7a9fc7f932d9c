package dev.primacy.cli.config;

import dev.primacy.cli.config.ConfigurationProblem.Place;
import dev.primacy.os.OperatorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Reads each YAML file of an operator. The result is empty for a file without a value. It has no
 * cycle, and is small enough to be walked by recursion.
 */
public final class YamlFile {

  // With the default buffer, the time for one long line grows with the square of its length.
  private static final LoadSettings SETTINGS =
      LoadSettings.builder().setBufferSize(1 << 16).build();
  private static final int MAX_DEPTH = 20;
  // A value counts as this many characters more than it has, because it needs that much heap.
  private static final long VALUE_SIZE = 40;
  private static final long MAX_SIZE = 2L * OperatorText.MAX_BYTES;

  /** Why a file cannot be used. */
  public static final class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    public final transient ConfigurationProblem problem;

    /** Whether the parser has refused the text. Only then may the message quote the file. */
    public final boolean isSyntaxError;

    private Refusal(Place place, String what, String fix, boolean isSyntaxError) {
      this.problem = new ConfigurationProblem(place, "", what, fix);
      this.isSyntaxError = isSyntaxError;
    }

    private Refusal(String name, String what, String fix) {
      this(new Place(name, 0, 0), what, fix, false);
    }
  }

  private YamlFile() {}

  /** Returns the name for messages of a command's argument, where "-" is standard input. */
  public static String describeArgument(String argument) {
    return argument.equals("-") ? "standard input" : argument;
  }

  public static Optional<Node> readArgument(String argument) throws Refusal {
    return read(Path.of(argument), argument.equals("-"), "correct the path");
  }

  static Optional<Node> read(Path file) throws Refusal {
    return read(file, false, "give another one with --config");
  }

  private static Optional<Node> read(Path file, boolean isInput, String otherFile) throws Refusal {
    String name = isInput ? describeArgument("-") : file.toString();
    try {
      return parse(name, isInput ? OperatorText.read(name, System.in) : OperatorText.read(file));
    } catch (OperatorText.Unusable e) {
      throw new Refusal(name, e.what, e.fix);
    } catch (NoSuchFileException e) {
      throw new Refusal(name, "does not exist", "create it, or " + otherFile);
    } catch (IOException e) {
      throw Files.isDirectory(file)
          ? new Refusal(name, "is a directory", otherFile)
          : new Refusal(name, "cannot be read", "let this user read it");
    }
  }

  public static Optional<Node> parse(String name, String text) throws Refusal {
    try {
      requireSmall(name, text);
      return new Compose(SETTINGS).composeString(text);
    } catch (MarkedYamlEngineException e) {
      throw new Refusal(
          locate(name, e.getProblemMark()),
          "is not valid YAML: " + e.getProblem(),
          "correct this place",
          true);
    } catch (YamlEngineException e) {
      throw new Refusal(
          new Place(name, 0, 0), "is not valid YAML: " + e.getMessage(), "correct it", true);
    }
  }

  /**
   * The library allows 50 aliases of sections and lists. But it has no limit on the depth, and 50
   * aliases can stand for millions of values.
   */
  private static void requireSmall(String name, String text) throws Refusal {
    record Open(Optional<Anchor> anchor, long sizeBefore) {}
    Deque<Open> open = new ArrayDeque<>();
    Map<Optional<Anchor>, Long> sizes = new HashMap<>();
    long size = 0;
    for (Event event : new Parse(SETTINGS).parseString(text)) {
      switch (event) {
        case AliasEvent alias -> size += sizes.getOrDefault(alias.getAnchor(), 0L);
        case ScalarEvent scalar -> {
          long own = VALUE_SIZE + scalar.getValue().length();
          sizes.put(scalar.getAnchor(), own);
          size += own;
        }
        case CollectionStartEvent start -> {
          sizes.put(start.getAnchor(), MAX_SIZE); // an alias inside its own value has no end
          open.push(new Open(start.getAnchor(), size));
          size += VALUE_SIZE;
        }
        case CollectionEndEvent _ -> {
          Open ended = open.pop();
          sizes.put(ended.anchor(), size - ended.sizeBefore());
        }
        default -> {}
      }
      if (open.size() > MAX_DEPTH || size > MAX_SIZE) {
        Place place = locate(name, event.getStartMark());
        throw size > MAX_SIZE
            ? new Refusal(place, "has too many values", "remove some, or their aliases", false)
            : new Refusal(place, "is nested too deeply", "use at most 20 levels", false);
      }
    }
  }

  private static Place locate(String name, Optional<Mark> mark) {
    return mark.map(at -> new Place(name, at.getLine() + 1, at.getColumn() + 1))
        .orElse(new Place(name, 0, 0));
  }
}
