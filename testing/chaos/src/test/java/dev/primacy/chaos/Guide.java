package dev.primacy.chaos;

import dev.primacy.harness.CodeBlocks;
import java.nio.file.Path;

/** The examples of a file in docs/guides. */
final class Guide extends CodeBlocks {
  Guide(String name) {
    super(Path.of("../../docs/guides", name + ".md"));
  }
}
