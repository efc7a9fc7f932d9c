package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A node keeps the certificates, keys and settings in its data directory, and gets no other's. */
@ExtendWith(OrdinaryUser.class)
class HostFileBackupIT extends RejoinFixture {

  private static final List<String> FILES =
      List.of(
          "server.crt",
          "tls/own.key",
          "ca.crt",
          "crls/0a.r0",
          "keytab",
          "pg_ident.conf",
          "pg_hosts.conf",
          "admins");

  @BeforeEach
  void giveEachItsFiles() throws IOException {
    for (TestServer server : List.of(a, b)) {
      for (String name : FILES) {
        write(server, name, "# of " + server.node);
      }
      write(
          server,
          "conf.d/%s.conf".formatted(server.node),
          """
          ssl_key_file = 'tls/own.key'
          ssl_ca_file = '%s'
          ssl_crl_dir = 'crls'
          krb_server_keyfile = 'FILE:keytab'
          """
              .formatted(file(server, "ca.crt")));
      server.parameter("include_dir", "conf.d");
      Files.writeString(
          server.config.hbaFile(), "local all app,@admins reject\n", StandardOpenOption.APPEND);
    }
  }

  @Test
  void aRewindKeepsThemEvenIfTheyAreReadOnlyOrLinks() throws Exception {
    assertThat(file(a, "tls/own.key").toFile().setReadOnly()).isTrue();
    Path elsewhere = Files.move(file(a, "server.crt"), parted.cluster.root().resolve("a.crt"));
    Files.createSymbolicLink(file(a, "server.crt"), elsewhere);
    b.execute("alter role primacy_replication set local_preload_libraries = nosuch");
    a.does(new Rewind(b.address(), 41));
    assertThat(file(a, "server.crt")).isSymbolicLink();
    hasItsOwnFiles();
  }

  @Test
  void aCloneKeepsThemEvenAfterARewindThatFailedHalfWay() throws Exception {
    a.restartAgent(parted.withRewind("\"$REAL\" \"$@\"; exit 1"));
    a.refuses(new Rewind(b.address(), 41));
    assertThat(a.config.dataDir().resolve("PG_VERSION")).doesNotExist();
    a.restartAgent();
    a.does(new Clone(b.address(), 41));
    hasItsOwnFiles();
  }

  @Test
  void aNewNodeGetsNoCertificateAndNoKey() throws Exception {
    TestServer c = parted.cluster.server("c");
    c.does(new Clone(b.address(), 41));
    assertThat(FILES)
        .filteredOn(name -> Files.notExists(file(c, name)))
        .containsExactly("server.crt", "tls/own.key", "keytab");
    c.parameter("ssl", "on");
    c.refuses(new StartDetached());
    assertThat(c.facts().describeTrouble().orElseThrow()).contains("server.crt", "this host's own");
  }

  private void hasItsOwnFiles() throws IOException {
    assertThat(FILES).allSatisfy(name -> assertThat(file(a, name)).hasContent("# of a"));
    assertThat(DivergedServers.names(file(a, "conf.d"))).containsExactly("a.conf");
    assertThat(a.config.stateDir().resolve("host-files")).doesNotExist();
    parted.follows();
  }

  private static void write(TestServer server, String name, String text) throws IOException {
    Files.createDirectories(DurableFiles.parentOf(file(server, name)));
    Files.writeString(file(server, name), text);
  }

  private static Path file(TestServer server, String name) {
    return server.config.dataDir().resolve(name);
  }
}
