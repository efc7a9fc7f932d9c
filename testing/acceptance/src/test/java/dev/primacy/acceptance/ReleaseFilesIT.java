package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the files of the release as their users do. */
final class ReleaseFilesIT {

  @TempDir private Path directory;

  @Test
  void everyFileHasItsChecksum() throws IOException, InterruptedException {
    assertThat(shell("cd \"$RELEASE\" && sha256sum --check --strict SHA256SUMS").lines())
        .hasSameElementsAs(
            ReleaseFiles.list("*").stream()
                .filter(file -> !file.endsWith("SHA256SUMS"))
                .map(file -> file.getFileName() + ": OK")
                .toList());
  }

  @Test
  void allVersionsAgree() throws IOException, InterruptedException {
    String version = readVersion();
    String number = version.replace("-SNAPSHOT", "");
    boolean isFinal = number.equals(version);
    assertThat(shell("tar -xf \"$RELEASE\"/*-linux-*.tar.gz && primacy/primacy version"))
        .startsWith("primacy " + version + " ");
    assertThat(shell("dpkg-deb --field \"$RELEASE\"/*.deb Version"))
        .matches(number + (isFinal ? "" : "~snapshot\\d{14}"));
    assertThat(shell("rpm -qp --queryformat '%{VERSION}-%{RELEASE}' \"$RELEASE\"/*.rpm"))
        .matches(number + (isFinal ? "-1" : "-0\\.\\d{14}"));
    assertThat(shell("tar -xOf \"$RELEASE\"/primacy-postgresql-* MANIFEST.json"))
        .contains("\"version\": \"" + number + (isFinal ? "\"" : "-snapshot"));
    assertThat(Path.of("../../ansible/galaxy.yml")).content().contains("version: " + number + " ");
  }

  @Test
  void theSiteAndTheClientsDocumentsAreComplete() throws IOException, InterruptedException {
    assertThat(shell("tar -tf \"$RELEASE\"/primacy-docs-*"))
        .contains("primacy-docs/index.html", "search_index", "runbooks/");
    assertThat(
            shell(
                "for jar in \"$RELEASE\"/primacy-client-*.jar; do \"$JAVA_HOME/bin/jar\" -tf \"$jar\"; done"))
        .contains("PrimacyDataSource.class", "PrimacyDataSource.java", "PrimacyDataSource.html");
  }

  @Test
  void anApplicationNeedsOnlyOneDependency() throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("pom.xml"),
        """
        <project>
          <modelVersion>4.0.0</modelVersion>
          <groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
          <dependencies><dependency>
            <groupId>dev.primacy</groupId><artifactId>primacy-client</artifactId><version>%s</version>
          </dependency></dependencies>
        </project>
        """
            .formatted(readVersion()));
    Files.writeString(
        directory.resolve("Shop.java"),
        """
        import dev.primacy.client.PrimacyDataSource;
        import java.net.InetAddress;
        import java.net.ServerSocket;
        import java.util.concurrent.ForkJoinPool;

        public class Shop {
          public static void main(String[] arguments) throws Exception {
            var manager = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
            var source = new PrimacyDataSource();
            source.setManagers("127.0.0.1:" + manager.getLocalPort());
            source.setCluster("orders");
            ForkJoinPool.commonPool().submit(() -> source.getConnection());
            System.out.println(new String(manager.accept().getInputStream().readNBytes(14)));
            System.exit(0);
          }
        }
        """);
    // This local repository shares the libraries of the usual one, but nothing of Primacy.
    assertThat(
            shell(
                """
                mkdir repository
                find "$LIBRARIES/" -mindepth 1 -maxdepth 1 ! -name dev -exec ln -s -t repository {} +
                tar -xf "$RELEASE"/primacy-maven-repository-*.tar.gz -C repository
                MAVEN_OPTS="$MAVEN_OPTS -XX:TieredStopAtLevel=1" mvn -B -q -Dmaven.repo.local="$PWD/repository" \
                  org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath -Dmdep.outputFile=classpath
                "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -cp "$(cat classpath)" --source 17 Shop.java
                """))
        .as("the client calls its manager")
        .contains("PRI * HTTP/2.0");
  }

  private static String readVersion() throws IOException {
    return Files.readString(Path.of("../../pom.xml")).split("</?version>", 3)[1];
  }

  private String shell(String commands) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("timeout", "300", "sh", "-ec", commands)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().put("RELEASE", ReleaseFiles.DIRECTORY.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder
        .environment()
        .put(
            "LIBRARIES",
            System.getProperty(
                "localRepository", System.getProperty("user.home") + "/.m2/repository"));
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output.strip();
  }
}
