package dev.primacy.agent.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.RecoveryGeneration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KnownManagersTest {

  private static final RecoveryGeneration FIRST = RecoveryGeneration.FIRST;
  private static final RecoveryGeneration SECOND = FIRST.next(77);

  private final KnownManagers known = managers(FIRST, 50, "m1", "m2", "m3");

  @Test
  void onlyANewerListOfTheManagersThatItObeysIsTaken() {
    assertThat(known.isReplacedBy(managers(FIRST, 60, "m1", "m4"), FIRST)).isTrue();
    assertThat(known.isReplacedBy(managers(FIRST, 40, "m1", "m4"), FIRST)).as("older").isFalse();
    assertThat(known.isReplacedBy(managers(SECOND, 60, "m9"), FIRST)).as("others").isFalse();
  }

  /** The log of managers that recovered the cluster begins at 0 again. */
  @Test
  void afterARecoveryTheListOfTheNewManagersIsTakenWhateverItsIndex() {
    assertThat(known.isReplacedBy(managers(SECOND, 3, "m1", "m4"), SECOND)).isTrue();
    assertThat(known.isReplacedBy(managers(FIRST, 60, "m1"), SECOND)).as("old group").isFalse();
  }

  @Test
  void theFileOutlivesTheProcessAndADamagedOneCountsAsNone(@TempDir Path directory)
      throws IOException {
    KnownManagersFile file = new KnownManagersFile(directory);
    assertThat(file.load()).isEqualTo(KnownManagers.NONE);
    KnownManagers recovered = managers(SECOND, 7, "m2", "m5");
    file.save(recovered);
    assertThat(new KnownManagersFile(directory).load()).isEqualTo(recovered);
    Files.writeString(directory.resolve("managers"), "primacy managers 1\nx");
    assertThat(file.load()).isEqualTo(KnownManagers.NONE);
  }

  private static KnownManagers managers(
      RecoveryGeneration generation, long index, String... names) {
    SortedMap<String, Address> addresses = new TreeMap<>();
    for (String name : names) {
      addresses.put(name, new Address(name + ".example", 7400));
    }
    return new KnownManagers(generation, index, addresses);
  }
}
