package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.PlaygroundDiscoveryFile.Running;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PlaygroundDiscoveryDirectoryTest {

  private static final Running SELF = Running.of(ProcessHandle.current());
  private static final Running REUSED = new Running(SELF.pid(), SELF.startedMillis() - 1);

  @TempDir private Path home;

  private PlaygroundDiscoveryFile marker(Running owner, String directory) {
    return new PlaygroundDiscoveryFile(
        owner,
        home.resolve(directory),
        List.of(new Address("127.0.0.1", 17_400), new Address("::1", 17_401)),
        Path.of("/usr/lib/postgresql/15/bin"),
        List.of(),
        List.of(home.resolve(directory).resolve("n1/data")),
        false);
  }

  private PlaygroundDiscoveryDirectory markers() {
    return new PlaygroundDiscoveryDirectory(
        List.of(home.resolve("markers")), home.resolve("markers"));
  }

  @Test
  void aMarkerReadsAsItWasWritten() {
    PlaygroundDiscoveryFile marker = marker(SELF, "p");
    assertThat(PlaygroundDiscoveryFile.parse(marker.format())).hasValue(marker);
  }

  @Test
  void whatIsNoMarkerIsPassedOver() throws IOException {
    assertThat(PlaygroundDiscoveryFile.parse("owner=me\n")).isEmpty();
    assertThat(PlaygroundDiscoveryFile.parse("")).isEmpty();
    Files.createDirectories(home.resolve("markers"));
    Files.writeString(home.resolve("markers/1.playground"), "nonsense");
    assertThat(markers().listRunning()).isEmpty();
  }

  @Test
  void aRunningPlaygroundIsFoundAndAnEndedOneIsStale() throws IOException {
    PlaygroundDiscoveryDirectory markers = markers();
    markers.write(marker(SELF, "running"));
    assertThat(markers.listRunning()).containsExactly(marker(SELF, "running"));
    assertThat(markers.listStale()).isEmpty();
    markers.write(marker(REUSED, "ended"));
    assertThat(markers.listRunning()).isEmpty();
    assertThat(markers.listStale())
        .extracting(found -> found.marker().directory().getFileName().toString())
        .containsExactly("ended");
  }

  @Test
  void aNumberThatAnotherProcessHasNowIsNotTheOldOne() {
    assertThat(SELF.findProcess()).isPresent();
    assertThat(REUSED.findProcess()).isEmpty();
  }

  @Test
  void whatAKilledPlaygroundLeftIsRemovedAndNothingElse() throws IOException {
    Path left = home.resolve("left");
    Files.createDirectories(left.resolve("secrets"));
    Files.createDirectories(left.resolve("tls"));
    Files.createDirectories(left.resolve("n1"));
    Path foreign = Files.createDirectories(home.resolve("foreign"));
    Path precious = Files.writeString(foreign.resolve("precious"), "data");
    Files.createSymbolicLink(left.resolve("n1/link"), foreign);
    PlaygroundDiscoveryDirectory markers = markers();
    markers.write(marker(REUSED, "left"));
    List<String> said = new ArrayList<>();
    PlaygroundCleaner.clean(markers, new OsUser("ann", List.of()), said::add);
    assertThat(left).doesNotExist();
    assertThat(precious).exists();
    assertThat(markers.listStale()).isEmpty();
    assertThat(said).singleElement().asString().contains(left.toString());
  }

  @Test
  void aDirectoryThatIsNoPlaygroundIsNeverRemoved() throws IOException {
    Path mixed = Files.createDirectories(home.resolve("mixed"));
    Files.createDirectories(mixed.resolve("program"));
    Path precious = Files.writeString(mixed.resolve("precious"), "data");
    PlaygroundCleaner.remove(mixed);
    assertThat(precious).exists();
  }
}
