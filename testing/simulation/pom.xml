<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>primacy-simulation</artifactId>
  <name>Primacy simulation</name>
  <description>Runs the production core in a simulated world, and searches for runs that break an invariant.</description>
  <properties>
    <!-- A search runs long enough for all tiers of the JVM. With nice 19, it uses the time in which the tests of other modules wait. -->
    <test.jvm>-Xmn64m -XX:-PrintWarnings -XX:ThreadPriorityPolicy=1 -XX:JavaPriority5_To_OSPriority=19 -XX:CompilerThreadPriority=19 -XX:VMThreadPriority=19</test.jvm>
    <!-- `mvn verify` searches only briefly. The profiles below add seeds, and the tests with the tag full. -->
    <seeds>200</seeds>
    <seeds.per.canary>5</seeds.per.canary>
    <excludedGroups>full</excludedGroups>
  </properties>
  <dependencies>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- The contract test that the real server passes too, and the builders for scripted schedules. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <seeds>${seeds}</seeds>
            <seeds.per.canary>${seeds.per.canary}</seeds.per.canary>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- Is also active with -Dtest, so that a test that is asked for by name always runs. -->
      <id>full</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <seeds>500</seeds>
        <excludedGroups/>
      </properties>
    </profile>
    <profile>
      <!-- The root pom explains this profile. -->
      <id>without-analysis</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
    <profile>
      <id>nightly</id>
      <properties>
        <seeds>5000</seeds>
        <seeds.per.canary>100</seeds.per.canary>
      </properties>
    </profile>
  </profiles>
</project>
