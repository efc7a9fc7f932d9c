<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>primacy-client-core</artifactId>
  <name>Primacy client core</name>
  <description>The classes of the Java client, for Primacy's own processes. Applications get them from packages/client.</description>
  <properties>
    <maven.compiler.release>${application.release}</maven.compiler.release>
  </properties>
  <dependencies>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-api</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- The transport. -->
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <dependency>
      <!-- The compiler needs the annotations of the driver's classes. -->
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <quiet>true</quiet>
          <doctitle>Primacy client ${project.version}</doctitle>
          <windowtitle>Primacy client ${project.version}</windowtitle>
          <doclint>all,-missing</doclint>
          <detectOfflineLinks>false</detectOfflineLinks>
          <additionalJOptions>-J-XX:TieredStopAtLevel=1,-J-XX:+UseSerialGC</additionalJOptions>
          <additionalOptions>--no-fonts</additionalOptions>
        </configuration>
        <executions>
          <execution>
            <phase>${release.phase}</phase>
            <goals>
              <goal>jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
