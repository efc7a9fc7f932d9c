package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.VersionedPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PostgresProgramsTest {

  @TempDir private Path home;

  @Test
  void takesTheNewestTestedVersion() throws IOException {
    Path tooOld = VersionedPrograms.create(home, "14.19");
    Path older = VersionedPrograms.create(home, "15.8");
    Path newer = VersionedPrograms.create(home, "18.1");
    Path tooNew = VersionedPrograms.create(home, "19beta1");
    assertThat(PostgresPrograms.choose(List.of(tooOld, newer, older, tooNew), Optional.of(tooNew)))
        .hasValue(newer);
    assertThat(PostgresPrograms.choose(List.of(tooNew), Optional.of(older))).hasValue(older);
    assertThat(PostgresPrograms.choose(List.of(), Optional.empty())).isEmpty();
    assertThatThrownBy(() -> PostgresPrograms.choose(List.of(tooNew), Optional.empty()))
        .hasMessageContaining("has PostgreSQL 19, but");
    assertThatThrownBy(() -> PostgresPrograms.choose(List.of(), Optional.of(tooOld)))
        .hasMessageContaining("has PostgreSQL 14, but");
  }

  @Test
  void aDirectoryCountsOnlyWithAllPrograms() throws IOException {
    for (String name : List.of("postgres", "initdb", "pg_basebackup", "pg_ctl")) {
      program(name);
    }
    assertThat(PostgresPrograms.isComplete(home)).isFalse();
    program("psql");
    assertThat(PostgresPrograms.isComplete(home)).isTrue();
  }

  private void program(String name) throws IOException {
    Files.createFile(
        home.resolve(name),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
  }
}
