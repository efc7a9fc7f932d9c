<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>primacy-benchmarks</artifactId>
  <name>Primacy benchmarks</name>
  <description>Measures the published figures on real clusters, and runs the soak test.</description>
  <dependencies>
    <dependency>
      <!-- The cluster of real processes, and its faults. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-harness</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-cli</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- The simulated servers of the benchmark with many clusters. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-simulation</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <!-- The compiler needs the annotations of the driver's classes. -->
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The fixtures RealCluster and Run. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-chaos</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- What the launcher runs. -->
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- One JVM for each class, because the soak enters another network namespace and cannot leave it. -->
          <reuseForks>false</reuseForks>
          <systemPropertyVariables>
            <primacy.launcher>${project.basedir}/../../primacy</primacy.launcher>
            <primacy.program>${project.basedir}/../../cli/target</primacy.program>
          </systemPropertyVariables>
          <environmentVariables>
            <!-- Managers and agents use start-up caches, which shorten the tests. -->
            <PRIMACY_CACHE>on</PRIMACY_CACHE>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The tests start an instrumented copy of the program. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>instrument</id>
                <phase>pre-integration-test</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>sh</executable>
                  <commandlineArgs>../coverage/jacoco instrument testing/benchmarks</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <primacy.launcher>${coverage.directory}/program/primacy</primacy.launcher>
                <primacy.program>${coverage.directory}/program/cli/target</primacy.program>
              </systemPropertyVariables>
              <environmentVariables>
                <PRIMACY_JAVA_OPTS>${coverage.recorder}</PRIMACY_JAVA_OPTS>
              </environmentVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
