package dev.primacy.agent.archive.backlog;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.util.Set;

/** The names that have a {@code .ready} or a {@code .done} file, at one moment. */
record StatusFiles(Set<String> ready, Set<String> done) {

  static final String READY = ".ready";
  static final String DONE = ".done";

  /** Passes the names in {@code archive_status} to a visitor. */
  interface Listing {
    void forEach(DurableFiles.NameVisitor visitor) throws IOException;
  }

  static StatusFiles read(Listing listing) throws IOException {
    WalNames ready = new WalNames();
    WalNames done = new WalNames();
    listing.forEach(file -> {
      if (file.endsWith(READY) || file.endsWith(DONE)) {
        (file.endsWith(READY) ? ready : done).include(file.substring(0, file.lastIndexOf('.')));
      }
    });
    return new StatusFiles(ready, done);
  }

  boolean has(String name) {
    return ready.contains(name) || done.contains(name);
  }
}
