package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Somebody else's Spring Boot application, with protobuf 3.25. Maven gives it the client's
 * published jar and pom, and its beans and settings come from the guide.
 */
record SpringShop(Path directory) {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final String VERSION = System.getProperty("primacy.version");
  private static final String POM =
      """
      <project>
        <modelVersion>4.0.0</modelVersion>
        <parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>3.5.7</version></parent>
        <groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
        <dependencies>
          <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId></dependency>
          <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.25.8</version></dependency>
          <dependency><groupId>dev.primacy</groupId><artifactId>primacy-client</artifactId><version>VERSION</version></dependency>
        </dependencies>
      </project>
      """;
  // This local repository shares the libraries of the usual one, but nothing of Primacy.
  private static final String BUILD =
      """
      mkdir -p repository/dev/primacy/primacy/$VERSION repository/dev/primacy/primacy-client/$VERSION
      find "$LIBRARIES/" -mindepth 1 -maxdepth 1 ! -name dev -exec ln -s -t repository {} +
      cp "$SOURCE/pom.xml" repository/dev/primacy/primacy/$VERSION/primacy-$VERSION.pom
      for type in pom jar; do
        cp "$SOURCE/packages/client/target/primacy-client.$type" repository/dev/primacy/primacy-client/$VERSION/primacy-client-$VERSION.$type
      done
      MAVEN_OPTS="$MAVEN_OPTS -XX:TieredStopAtLevel=1" mvn -B -q -Dmaven.repo.local="$PWD/repository" \
        org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath -Dmdep.outputFile=classpath
      "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 --release 17 -parameters -cp "$(cat classpath)" -d . Shop.java
      """;
  private static final String SOURCE =
      """
      package shop;

      import com.zaxxer.hikari.*;
      import dev.primacy.client.PrimacyDataSource;
      import java.util.List;
      import org.springframework.beans.factory.annotation.Qualifier;
      import org.springframework.boot.SpringApplication;
      import org.springframework.boot.autoconfigure.SpringBootApplication;
      import org.springframework.boot.context.properties.ConfigurationProperties;
      import org.springframework.context.annotation.Bean;
      import org.springframework.dao.DataAccessException;
      import org.springframework.jdbc.core.JdbcTemplate;

      @SpringBootApplication
      public class Shop {
        BEANS

        public static void main(String[] arguments) throws Exception {
          System.out.println(com.google.protobuf.StringValue.of("my own protobuf"));
          try (var spring = SpringApplication.run(Shop.class)) {
            var jdbc = spring.getBean(JdbcTemplate.class);
            int first = findPrimary(jdbc);
            Thread own = listThreads("primacy-topology").get(0);

            try (var pool = new HikariDataSource(new HikariConfig("pool.properties"))) {
              findPrimary(new JdbcTemplate(pool));
            }
            for (Thread thread : listThreads("primacy-topology")) {
              if (thread != own) thread.join(60_000);
            }
            System.out.println("only the open pool listens: " + listThreads("primacy-topology").equals(List.of(own)));

            System.out.println("ready for a failover");
            int port = first;
            while (port == first) {
              try {
                port = jdbc.queryForObject("select inet_server_port() from pg_sleep(0.1)", Integer.class);
              } catch (DataAccessException e) {
                System.out.println("tries again after " + e);
              }
            }
            System.out.println("the next primary has port " + findPrimary(jdbc));
          }
          for (Thread thread : listThreads("primacy-|grpc-")) thread.join(30_000);
          System.out.println("threads left: " + listThreads("primacy-|grpc-"));
        }

        static int findPrimary(JdbcTemplate jdbc) {
          return jdbc.queryForObject("select inet_server_port() from pg_current_xact_id()", Integer.class);
        }

        static List<Thread> listThreads(String prefix) {
          return Thread.getAllStackTraces().keySet().stream().filter(t -> t.getName().matches("(" + prefix + ").*")).toList();
        }
      }
      """;

  /** Builds the application, and returns its class path. */
  List<String> build() throws IOException {
    String beans =
        new Guide("applications")
            .readBlocks("java").stream().filter(b -> b.contains("@Bean")).findFirst().orElseThrow();
    Files.writeString(directory.resolve("pom.xml"), POM.replace("VERSION", VERSION));
    Files.writeString(directory.resolve("Shop.java"), SOURCE.replace("BEANS", beans));
    String _ = runScript(BUILD, _ -> {});
    return List.of(Files.readString(directory.resolve("classpath")).split(":", -1));
  }

  /** Runs the application until it has reached another primary, and returns its output. */
  String run(ChaosCluster cluster, Path certificates, Runnable failover) throws IOException {
    Properties pool = new Guide("applications").readProperties("dataSourceClassName");
    Properties spring = new Properties();
    Map.of(
            "managers",
            cluster.plan().managerAddresses().stream()
                .map(Address::toString)
                .collect(Collectors.joining(",")),
            "cluster",
            cluster.plan().cluster().toString(),
            "certificates",
            certificates.toString(),
            "databaseName",
            cluster.connectionString().database())
        .forEach((key, value) -> {
          pool.replace("dataSource." + key, value);
          spring.setProperty("primacy." + key, value);
        });
    pool.replace("password", cluster.connectionString().password());
    spring.setProperty("primacy.user", cluster.connectionString().user());
    spring.setProperty("primacy.password", cluster.connectionString().password());
    save(pool, "pool.properties");
    save(spring, "application.properties");
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    CompletableFuture<Void> replaced = ready.thenRunAsync(failover);
    String output =
        runScript(
            "exec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -cp \".:$(cat classpath)\" shop.Shop",
            line -> {
              if (line.equals("ready for a failover")) {
                ready.complete(true);
              }
            });
    assertThat(replaced).succeedsWithin(TIMEOUT);
    return output;
  }

  private void save(Properties settings, String name) throws IOException {
    try (Writer file = Files.newBufferedWriter(directory.resolve(name))) {
      settings.store(file, "");
    }
  }

  private String runScript(String script, Consumer<String> onLine) throws IOException {
    List<String> output = new CopyOnWriteArrayList<>();
    ProgramRunner.Ended ended =
        new ProgramRunner(List.of("sh", "-ec", "cd \"$0\"\n" + script, directory.toString()))
            .withEnvironment(
                Map.of(
                    "VERSION", VERSION,
                    "SOURCE", Path.of("../..").toAbsolutePath().toString(),
                    "LIBRARIES", System.getProperty("localRepository"),
                    "JAVA_HOME", System.getProperty("java.home")))
            .onLine(line -> {
              System.out.println(line);
              output.add(line);
              onLine.accept(line);
            })
            .run(Deadline.after(TIMEOUT));
    assertThat(ended.succeeded()).as("%s: %s", ended.failure(), output).isTrue();
    return String.join("\n", output);
  }
}
