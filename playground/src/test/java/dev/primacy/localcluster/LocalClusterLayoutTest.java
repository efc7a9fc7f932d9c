package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalClusterLayoutTest {

  private static final OsUser CALLER = new OsUser(System.getProperty("user.name"), List.of());

  @TempDir private Path home;
  private Path binDir;

  @BeforeEach
  void makeBinaries() throws IOException {
    binDir = Files.createDirectory(home.resolve("bin"));
    Files.createFile(
        binDir.resolve("postgres"),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
  }

  private LocalClusterLayout plan(Set<Integer> taken) {
    LocalClusterLayout.Spec spec =
        new LocalClusterLayout.Spec(home.resolve("p"), binDir, CALLER, 3, false);
    return LocalClusterLayout.of(spec, new Ports(port -> !taken.contains(port)));
  }

  private static Stream<Address> addresses(LocalClusterLayout plan) {
    return Stream.concat(
        plan.managers().stream().flatMap(m -> Stream.of(m.api(), m.raft(), m.http())),
        plan.nodes().stream().flatMap(n -> Stream.of(n.postgres(), n.http())));
  }

  @Test
  void everythingListensOnLoopbackAtAPortOfItsOwn() {
    assertThat(addresses(plan(Set.of())))
        .hasSize(15)
        .doesNotHaveDuplicates()
        .allMatch(Address::isLoopback);
  }

  @Test
  void aPortThatIsTakenIsPassedOver() {
    LocalClusterLayout free = plan(Set.of());
    Set<Integer> taken =
        Set.of(free.managers().getFirst().api().port(), free.nodes().get(1).postgres().port());
    LocalClusterLayout plan = plan(taken);
    assertThat(addresses(plan)).doesNotHaveDuplicates().noneMatch(a -> taken.contains(a.port()));
    assertThat(plan.nodes().getFirst().postgres()).isEqualTo(free.nodes().getFirst().postgres());
  }

  @Test
  void aBoundPortIsSeenAsTaken() throws IOException {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      port = socket.getLocalPort();
      assertThat(Ports.canBeBound(port)).isFalse();
    }
    assertThat(Ports.canBeBound(port)).isTrue();
  }

  @Test
  void withoutAnyFreePortItSaysSo() {
    assertThatThrownBy(() -> new Ports(_ -> false).allocate(17_400))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("no port from 17400");
  }

  @Test
  void secretsAreTheOwnersAloneAndNoTwoAreAlike() throws IOException {
    LocalClusterLayout plan = plan(Set.of());
    LocalClusterConfigurationFiles files = new LocalClusterConfigurationFiles(plan);
    files.write();
    files.transferOwnership();
    List<Path> secrets = Stream.of("replication", "app").map(plan::secretFile).toList();
    assertThat(secrets.stream().map(LocalClusterLayoutTest::text)).doesNotHaveDuplicates();
    for (Path secret : secrets) {
      assertThat(text(secret).strip()).hasSizeGreaterThan(20);
      assertThat(Files.getPosixFilePermissions(secret))
          .containsExactlyInAnyOrder(
              PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(plan.directory())))
        .isEqualTo("rwx------");
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
