package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.ChaosCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A later version of Primacy, compiled from patched copies of a few source files. It has the next
 * feature level and a new kind of log entry, which {@code primacy resume} writes. That entry
 * empties the history of requests.
 */
final class NextBuild {

  static final String VERSION = "next";

  private final Path lib;
  private final String jars;
  private final Map<String, String> sources = new TreeMap<>();

  /** Compiles it into the cluster's copy of the program. */
  NextBuild(ChaosCluster cluster) throws IOException {
    lib = cluster.plan().directory().resolve("program/lib");
    jars = Files.readString(lib.resolve("classpath")).strip();
    readSources();
    patch("AllClusters", "int NEWEST_LEVEL =", " 1 +");
    patch("Entry", "sealed interface Change {", "record Forget() implements Change {}");
    patch(
        "AllClusters",
        "return switch (entry.change()) {",
        "case Entry.Change.Forget _ -> toDoneResult(new AllClusters(byId, deleted, featureLevel, List.of(), revocations, tracked, outages));");
    patch(
        "EntryCodec",
        "return switch (entry.change()) {",
        "case Change.Forget _ -> AllClusters.NEWEST_LEVEL;");
    // These are the bytes of a new field 999 in command.proto.
    patch(
        "EntryCodec",
        "  switch (entry.change()) {",
        "case Change.Forget _ -> builder.setUnknownFields(com.google.protobuf.UnknownFieldSet.newBuilder().mergeVarintField(999, 1).build());");
    patch(
        "ClusterStateMachine",
        "CommandProto.Entry.parseFrom(command);",
        "if (entry.getUnknownFields().hasField(999)) return new Entry(new Entry.Change.Forget(), entry.getAtMillis());");
    patch(
        "ResumeHandler",
        "handle(ResumeRequest request) {",
        "clusters.commit(new dev.primacy.core.cluster.Entry.Change.Forget());");
    compile();
  }

  /** Like a package, this affects only the processes that start afterwards. */
  void setInstalled(boolean isInstalled) throws IOException {
    Files.writeString(lib.resolve("classpath"), (isInstalled ? "next:" : "") + jars + "\n");
  }

  private void readSources() throws IOException {
    for (String module : List.of("core", "consensus", "manager", "agent")) {
      try (Stream<Path> files = Files.walk(Path.of("../..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String name = file.getFileName().toString().replace(".java", "");
          String text = Files.readString(file);
          // The compiler copies a constant into each class that uses it.
          if (text.contains("NEWEST_LEVEL") || name.matches("Entry|EntryCodec|ResumeHandler")) {
            sources.put(name, text);
          }
        }
      }
    }
  }

  private void patch(String name, String after, String addition) {
    String text = sources.getOrDefault(name, "");
    assertThat(text).as(name).containsOnlyOnce(after);
    sources.put(name, text.replace(after, after + addition));
  }

  private void compile() throws IOException {
    Path next = Files.createDirectory(lib.resolve("next"));
    String classPath =
        Stream.of(jars.split(":", -1))
                .map(jar -> lib.resolve(jar) + ":")
                .collect(Collectors.joining())
            + System.getProperty("java.class.path");
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-d", next.toString(), "-cp", classPath));
    for (var source : sources.entrySet()) {
      arguments.add(
          Files.writeString(next.resolve(source.getKey() + ".java"), source.getValue()).toString());
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int exit =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(exit).as("%s", errors.toString(UTF_8)).isZero();
    Files.writeString(next.resolve("dev/primacy/manager/version"), VERSION);
  }
}
