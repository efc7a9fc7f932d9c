package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Says that the data were adopted, and what was found then. Primacy's defaults give way to the
 * operator's files on such data. The marker is in the data directory, so clones get it too.
 */
public record AdoptionMarkerFile(Set<Fact> facts) {

  /** What must stay true on every node. */
  public enum Fact {
    CHECKSUMS,

    /** The server's certificate is Primacy's, as after a release. */
    AGENT_CERTIFICATE,
    /** Open sessions have {@code synchronous_commit = remote_apply} from a file. */
    REMOTE_APPLY
  }

  public static Optional<AdoptionMarkerFile> read(Path directory) {
    Path file = AgentFile.ADOPTED.pathIn(directory);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    Set<Fact> facts = EnumSet.allOf(Fact.class);
    try {
      List<String> lines = Files.readAllLines(file);
      facts.removeIf(fact -> !lines.contains(fact.name()));
    } catch (IOException e) {
      // An unreadable marker still means adopted data, so Primacy's defaults must give way to the
      // operator's files.
      facts.clear();
    }
    return Optional.of(new AdoptionMarkerFile(facts));
  }

  public static boolean hasFact(Path directory, Fact fact) {
    return read(directory).filter(marker -> marker.has(fact)).isPresent();
  }

  public boolean has(Fact fact) {
    return facts.contains(fact);
  }

  public void write(Path directory) throws IOException {
    DurableFiles.writeIfChanged(
        AgentFile.ADOPTED.pathIn(directory),
        facts.stream().sorted().map(fact -> fact + "\n").collect(Collectors.joining()));
  }
}
