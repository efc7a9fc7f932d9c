<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.primacy</groupId>
    <artifactId>primacy</artifactId>
    <version>0.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>primacy-client</artifactId>
  <name>Primacy client</name>
  <description>The Java library for applications that follow the topology. It has its own copies of gRPC, protobuf and Guava, so the application may use any version of them.</description>
  <dependencies>
    <dependency>
      <groupId>dev.primacy</groupId>
      <artifactId>primacy-client-core</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- Named here, so that it stays in the published pom. -->
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- Otherwise the next build would take the shaded jar as its input. -->
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <dependencyReducedPomLocation>${project.build.directory}/primacy-client.pom</dependencyReducedPomLocation>
              <artifactSet>
                <includes>
                  <include>dev.primacy</include>
                  <include>io.grpc</include>
                  <include>io.perfmark</include>
                  <include>com.google.protobuf</include>
                  <include>com.google.guava</include>
                  <include>com.google.code.gson</include>
                </includes>
              </artifactSet>
              <relocations>
                <relocation><pattern>io.grpc</pattern><shadedPattern>dev.primacy.shaded.io.grpc</shadedPattern></relocation>
                <relocation><pattern>io.perfmark</pattern><shadedPattern>dev.primacy.shaded.io.perfmark</shadedPattern></relocation>
                <relocation><pattern>com.google</pattern><shadedPattern>dev.primacy.shaded.com.google</shadedPattern></relocation>
                <!-- The application may also use primacy-api, with its own protobuf. -->
                <relocation><pattern>dev.primacy.api</pattern><shadedPattern>dev.primacy.shaded.api</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <!-- Java's own sockets and TLS suffice for two streams. Native code would need a JVM option. -->
                    <exclude>META-INF/native/**</exclude>
                    <exclude>META-INF/license/**</exclude>
                    <exclude>**/netty/channel/epoll/**</exclude>
                    <exclude>**/netty/internal/tcnative/**</exclude>
                    <!-- The application's tools would take these for the originals. -->
                    <exclude>**/*.proto</exclude>
                    <exclude>**/module-info.class</exclude>
                    <exclude>META-INF/*.properties</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <!-- Several jars have these. -->
                    <exclude>META-INF/LICENSE</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
