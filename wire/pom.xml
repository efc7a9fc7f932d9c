<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
  </parent>
  <artifactId>primacy-wire</artifactId>
  <name>Primacy wire</name>
  <description>Converts the messages between agents and managers to and from the types of core, guards their ports, and sends the requests of operators.</description>
  <dependencies>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-os</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-api</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- Its copy of Netty serves HTTP, and counts the buffers of each connection. -->
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <!-- Test builders for clusters. -->
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-api</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- For TestCa. -->
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

