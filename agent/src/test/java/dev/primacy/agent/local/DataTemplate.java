package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A data directory that is made once for all tests of a JVM, because a copy is much cheaper. */
final class DataTemplate {
  /** Creates the data, and leaves the server stopped. */
  interface Recipe {
    void make(TestServer server) throws IOException, SQLException;
  }

  private final Recipe recipe;
  private final Map<Path, Path> dataByBinDir = new HashMap<>();

  DataTemplate(Recipe recipe) {
    this.recipe = recipe;
  }

  synchronized void copyTo(TestServer server) throws IOException {
    Path binDir = server.config.binDir();
    Path data = dataByBinDir.get(binDir);
    if (data == null) {
      data = make(binDir);
      dataByBinDir.put(binDir, data);
    }
    List<String> copy = List.of("cp", "-a", data.toString(), server.config.dataDir().toString());
    assertThat(ProgramRunner.run(copy, "", TestServer.WAIT_TIMEOUT).failure()).isEmpty();
  }

  private Path make(Path binDir) throws IOException {
    Path root = TestCluster.createDirectory();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(root)));
    TestServer server = new TestServer(binDir, root, "template", false);
    try {
      recipe.make(server);
    } catch (SQLException e) {
      throw new IOException("no template", e);
    } finally {
      server.local.close();
    }
    return server.config.dataDir();
  }

  private static void delete(Path root) {
    try {
      DurableFiles.deleteTree(root);
    } catch (IOException e) {
      System.err.println("left behind: " + root + ", " + e);
    }
  }
}
