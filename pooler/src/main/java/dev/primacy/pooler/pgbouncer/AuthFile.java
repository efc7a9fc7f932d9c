package dev.primacy.pooler.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** PgBouncer's auth_file, which has a password, an MD5 hash or a SCRAM secret for each role. */
final class AuthFile {

  private static final String QUOTED = "\"((?:[^\"]|\"\")*+)\"";
  private static final Pattern LINE = Pattern.compile("(?m)^\\h*" + QUOTED + "[^\"\\n]*" + QUOTED);

  private final Map<String, String> secrets = new HashMap<>();
  private Instant written = Instant.EPOCH;

  private AuthFile() {}

  /** A file that this process cannot find or read counts as empty. */
  static AuthFile read(String name) {
    AuthFile file = new AuthFile();
    try {
      Path path = Path.of(name);
      if (path.isAbsolute()) { // PgBouncer's working directory is unknown
        LINE.matcher(new String(Files.readAllBytes(path), UTF_8))
            .results()
            .forEach(line -> file.secrets.put(unquote(line.group(1)), unquote(line.group(2))));
        file.written = Files.getLastModifiedTime(path).toInstant();
      }
      return file;
    } catch (IOException | InvalidPathException _) {
      return new AuthFile();
    }
  }

  private static String unquote(String text) {
    return text.replace("\"\"", "\"");
  }

  Optional<String> findSecret(String role) {
    return Optional.ofNullable(secrets.get(role));
  }

  Instant written() {
    return written;
  }
}
