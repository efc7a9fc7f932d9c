package dev.primacy.chaos;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.SetupCommand;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A Docker container for one node's agent and PostgreSQL, with a fence agent that kills it. The
 * container uses this machine's files and the node's network, so it needs no image with content.
 */
final class ContainerHost implements AutoCloseable {

  private static final Path ENGINE = Path.of("/run/docker.sock");

  private final String name = "primacy-fenced-" + ProcessHandle.current().pid();
  private final Path program;
  private final ServerSocketChannel relay;

  ContainerHost(Path directory) throws IOException {
    Path socket = directory.resolve("docker.sock");
    program = directory.resolve("fence_container");
    Files.writeString(
        program,
        """
        #!/bin/sh
        export DOCKER_HOST=unix://%s
        while IFS== read -r name value; do eval "option_$name=\\$value"; done
        [ ! -e "$0.broken" ] || exit 1
        case $option_action in
          monitor) docker version ;;
          off) docker kill "$option_plug" ;;
          status) state=$(docker inspect -f '{{.State.Running}}' "$option_plug") || exit 1
            [ "$state" = true ] || exit 2 ;;
        esac
        """
            .formatted(socket));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    // The managers' user may not use the engine's own socket. Only it can enter the directory.
    relay =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(socket));
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw-rw-"));
    Thread.startVirtualThread(this::relay);
  }

  /** The keys of an entry of {@code manager.fences}. */
  String fence() {
    return "program: \"%s\", options: {plug: %s}, timeout: 30s".formatted(program, name);
  }

  /** While this file exists, the fence agent fails. */
  Path broken() {
    return Path.of(program + ".broken");
  }

  /** Kills the node's processes, and starts its agent again in the container. */
  void take(ChaosCluster cluster, NodeId node) throws IOException {
    Path agent = Path.of("/proc/" + cluster.agent(node).orElseThrow().pid());
    List<String> inside = new ArrayList<>(List.of("env", "-i"));
    inside.addAll(List.of(Files.readString(agent.resolve("environ")).split("\0")));
    inside.addAll(List.of(Files.readString(agent.resolve("cmdline")).split("\0")));
    cluster.killHost(node);

    SetupCommand.require(
        List.of("sh", "-c", "tar -c -T /dev/null | docker import - " + name), "", RealCluster.SOON);
    List<String> command =
        new ArrayList<>(List.of("docker", "run", "--detach", "--name", name, "--network=none"));
    // So the numbers in postmaster.pid mean the same outside.
    command.addAll(
        List.of("--pid=host", "--ipc=host", "--cap-add=SYS_ADMIN", "--cap-add=SYS_PTRACE"));
    command.addAll(
        List.of(
            "--security-opt=seccomp=unconfined",
            "--security-opt=apparmor=unconfined",
            "--volume=/:/host"));
    Stream.of("/usr", "/lib", "/lib64")
        .filter(path -> Files.exists(Path.of(path)))
        .forEach(path -> command.add("--volume=%1$s:%1$s:ro".formatted(path)));
    command.addAll(List.of(name, "/usr/sbin/chroot", "/host"));
    command.addAll(cluster.plan().node(node).prefix());
    command.addAll(cluster.plan().user().wrapCommand(inside));
    SetupCommand.require(command, "", RealCluster.SOON);
  }

  /** Freezes the agent, which is the container's first process, but not PostgreSQL. */
  void freezeAgent() {
    SetupCommand.require(List.of("docker", "kill", "--signal=STOP", name), "", RealCluster.SOON);
  }

  boolean isRunning() {
    return ProgramRunner.run(
            List.of("docker", "inspect", "-f", "{{.State.Running}}", name), "", RealCluster.SOON)
        .lastLine()
        .equals("true");
  }

  void switchOn() {
    SetupCommand.require(List.of("docker", "start", name), "", RealCluster.SOON);
  }

  private void relay() {
    try {
      while (true) {
        SocketChannel client = relay.accept();
        SocketChannel engine = SocketChannel.open(UnixDomainSocketAddress.of(ENGINE));
        Thread.startVirtualThread(() -> copy(client, engine));
        Thread.startVirtualThread(() -> copy(engine, client));
      }
    } catch (IOException e) {
      // It was closed.
    }
  }

  private static void copy(SocketChannel from, SocketChannel to) {
    try (from;
        to) {
      for (ByteBuffer bytes = ByteBuffer.allocate(8192); from.read(bytes) >= 0; bytes.clear()) {
        to.write(bytes.flip());
      }
    } catch (IOException e) {
      // The other direction has closed both.
    }
  }

  @Override
  public void close() throws IOException {
    relay.close();
    var _ =
        ProgramRunner.run(
            List.of("sh", "-c", "docker rm --force %1$s; docker rmi %1$s".formatted(name)),
            "",
            RealCluster.SOON);
  }
}
