<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>primacy-chaos</artifactId>
  <name>Primacy chaos</name>
  <description>Runs the real processes, injects faults, and checks every acknowledged write.</description>
  <dependencies>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-harness</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-client-core</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-cli</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The pool of most Java applications, for the tests of the data source. -->
      <groupId>com.zaxxer</groupId>
      <artifactId>HikariCP</artifactId>
      <version>${hikaricp.version}</version>
      <scope>test</scope>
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
      <!-- Tests of the dependencies between modules. This module sees nearly all of them. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- A strict parser for the text format of the metrics page. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-monitor</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Is built before, for the Spring Boot application. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-client</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- A consumer of changes that we did not write. -->
      <groupId>io.debezium</groupId>
      <artifactId>debezium-embedded</artifactId>
      <version>${debezium.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>org.apache.kafka</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.debezium</groupId>
      <artifactId>debezium-connector-postgres</artifactId>
      <version>${debezium.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Debezium needs these four, but not Kafka's web server and compression. -->
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>${kafka.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-json</artifactId>
      <version>${kafka.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-runtime</artifactId>
      <version>${kafka.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.maven</groupId>
      <artifactId>maven-artifact</artifactId>
      <version>${maven-artifact.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- Some fixtures also serve the tests of the benchmarks. -->
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Maven looks for this jar even in a build without tests, such as the launcher's. -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <runOrder>alphabetical</runOrder>
          <systemPropertyVariables>
            <primacy.version>${project.version}</primacy.version>
            <primacy.launcher>${project.basedir}/../../primacy</primacy.launcher>
            <primacy.program>${project.basedir}/../../cli/target</primacy.program>
            <!-- These clusters fail over after 1.2 s of silence, so they get the cores before acceptance, which runs beside them. -->
            <suite.weight>4</suite.weight>
          </systemPropertyVariables>
          <environmentVariables>
            <!-- Without the verification of classes, a start needs 10 to 20% less CPU time. -->
            <PRIMACY_JAVA_OPTS>-XX:-BytecodeVerificationRemote</PRIMACY_JAVA_OPTS>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <environmentVariables>
                <!-- Managers and agents use start-up caches. Making them takes a minute, which pays off only for many clusters. -->
                <PRIMACY_CACHE>on</PRIMACY_CACHE>
              </environmentVariables>
            </configuration>
            <executions>
              <execution>
                <id>default</id>
                <configuration>
                  <excludedGroups>shared-cluster,shared-hosts,alone</excludedGroups>
                  <!-- One JVM for each class, because some tests enter another network namespace and cannot leave it. -->
                  <reuseForks>false</reuseForks>
                </configuration>
              </execution>
              <execution>
                <id>tests that share one cluster</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <groups>shared-cluster &amp; ${it.tags}</groups>
                  <summaryFile>${project.build.directory}/failsafe-reports/shared-cluster.xml</summaryFile>
                </configuration>
              </execution>
              <execution>
                <id>tests that share one cluster on hosts</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <groups>shared-hosts &amp; ${it.tags}</groups>
                  <summaryFile>${project.build.directory}/failsafe-reports/shared-hosts.xml</summaryFile>
                </configuration>
              </execution>
              <execution>
                <!-- These run last, because acceptance has usually ended by then, and they need not wait for it. -->
                <id>tests that run alone</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <groups>alone &amp; !shared-cluster &amp; !shared-hosts &amp; ${it.tags}</groups>
                  <reuseForks>false</reuseForks>
                  <summaryFile>${project.build.directory}/failsafe-reports/alone.xml</summaryFile>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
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
                  <commandlineArgs>../coverage/jacoco instrument</commandlineArgs>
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
