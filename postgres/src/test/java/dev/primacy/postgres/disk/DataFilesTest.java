package dev.primacy.postgres.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataFilesTest {

  @ParameterizedTest
  @CsvSource({
    "rwxr-x---, pg_hba.conf,   rw-r-----",
    "rwxr-x---, pg_hosts.conf, rw-r-----",
    "rwxr-x---, server.key,    rw-------",
    "rwx------, pg_hba.conf,   rw-------"
  })
  void aCopyKeepsTheAccessOfTheGroupToPostgresqlsOwnFiles(
      String ofDirectory, String name, String expected, @TempDir Path root) throws IOException {
    Path live = Files.createDirectory(root.resolve("data"));
    Files.setPosixFilePermissions(live, PosixFilePermissions.fromString(ofDirectory));
    DataDirectory copy = new DataDirectory(root.resolve("copy"));
    Files.createDirectories(copy.walDirectory());
    Files.createDirectory(copy.path().resolve("pg_tblspc"));
    Path file = Files.createFile(copy.path().resolve(name));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    DataFiles.keepGroupAccess(live, copy);

    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString(expected));
  }
}
