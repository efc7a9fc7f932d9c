package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.VersionedBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PostgresBinariesTest {

  @TempDir private Path home;

  @Test
  void takesTheNewestTestedVersion() throws IOException {
    Path tooOld = VersionedBinaries.create(home, "14.19");
    Path older = VersionedBinaries.create(home, "15.8");
    Path newer = VersionedBinaries.create(home, "18.1");
    Path tooNew = VersionedBinaries.create(home, "20beta1");
    assertThat(PostgresBinaries.choose(List.of(tooOld, newer, older, tooNew), Optional.of(tooNew)))
        .hasValue(newer);
    assertThat(PostgresBinaries.choose(List.of(tooNew), Optional.of(older))).hasValue(older);
    assertThat(PostgresBinaries.choose(List.of(), Optional.empty())).isEmpty();
    assertThatThrownBy(() -> PostgresBinaries.choose(List.of(tooNew), Optional.empty()))
        .hasMessageContaining("has PostgreSQL 20, but");
    assertThatThrownBy(() -> PostgresBinaries.choose(List.of(), Optional.of(tooOld)))
        .hasMessageContaining("has PostgreSQL 14, but");
  }

  @Test
  void aDirectoryCountsOnlyWithAllBinaries() throws IOException {
    for (String name : List.of("postgres", "initdb", "pg_basebackup", "pg_ctl")) {
      program(name);
    }
    assertThat(PostgresBinaries.isComplete(home)).isFalse();
    program("psql");
    assertThat(PostgresBinaries.isComplete(home)).isTrue();
  }

  private void program(String name) throws IOException {
    Files.createFile(
        home.resolve(name),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
  }
}
