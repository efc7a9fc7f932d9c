package dev.primacy.acceptance;

import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Network.Ipam;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.IsRunningStartupCheckStrategy;
import org.testcontainers.images.ImagePullPolicy;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/**
 * Three Debian hosts with systemd and an SSH server, {@code pg1} to {@code pg3}, as containers. The
 * programs {@code ssh}, {@code scp} and {@code sftp} in {@link #bin} know their addresses and their
 * key. The programs of Ansible there are those of the same Debian.
 */
final class DebianHosts implements AutoCloseable {

  static final List<String> NAMES = List.of("pg1", "pg2", "pg3");

  /** If this directory exists, the hosts see it too. */
  static final Path NEWEST_POSTGRESQL = Path.of("/opt/postgresql-18");

  /** The version of {@code -Dpostgresql=17}, or else the newest. The hosts see it too. */
  static final Path SELECTED_POSTGRESQL =
      System.getProperty("postgresql", "").isEmpty()
          ? NEWEST_POSTGRESQL
          : Path.of("/opt/postgresql-" + System.getProperty("postgresql"));

  /** A directory that all hosts share, like a network file system. */
  static final String SHARED = "/srv/backups";

  /** The release of Debian: 13, or that of {@code -Ddebian=12}. */
  static final int DEBIAN = Integer.getInteger("debian", 13);

  /** The major version of that release's own PostgreSQL. */
  static final int POSTGRESQL = DEBIAN == 12 ? 15 : 17;

  static final String IMAGE = "primacy-host:8-debian" + DEBIAN;

  // systemd 257 needs cgroup v2, also on a machine that mounts v1. Each host sees only its own
  // part.
  private static final String BOOT =
      "umount --recursive /sys/fs/cgroup && mount -t cgroup2 cgroup2 /sys/fs/cgroup && exec /sbin/init";
  private static final String SUBNET = "10.91.0.";
  private static final String NETWORK = "primacy-acceptance";
  private static final String VOLUME = "primacy-acceptance";
  // An aborted test leaves its containers, its volume and its network behind.
  private static final String REMOVE_LEFTOVERS =
      "docker ps --all --quiet --filter volume=%s | xargs -r docker rm --force; docker network rm %s; docker volume rm %s"
          .formatted(VOLUME, NETWORK, VOLUME);
  private static final String KEY = "ssh.key";
  private static final int OWNER_ONLY = 0600;
  private static final ImagePullPolicy NEVER = image -> false;

  private final Path directory;
  private final Network network;
  private final SortedMap<String, GenericContainer<?>> containers = new TreeMap<>();

  DebianHosts(Path directory, String image) throws IOException, InterruptedException {
    this.directory = directory;
    int _ = run(List.of("sh", "-c", REMOVE_LEFTOVERS));
    this.network =
        Network.builder()
            .createNetworkCmdModifier(command ->
                command
                    .withName(NETWORK)
                    .withInternal(true)
                    .withIpam(new Ipam().withConfig(new Ipam.Config().withSubnet(SUBNET + "0/24"))))
            .build();
    String publicKey = makeKey();
    StringBuilder names = new StringBuilder("127.0.0.1 localhost\n");
    for (String name : NAMES) {
      GenericContainer<?> host = container(image, name, publicKey);
      host.start();
      containers.put(name, host);
      names.append(address(name)).append(' ').append(name).append('\n');
    }
    Files.writeString(addresses(), names);
    writeSshPrograms();
    for (String name : List.of("ansible-doc", "ansible-galaxy", "ansible-playbook")) {
      writeProgram(name, "'%s'".formatted(String.join("' '", fromImage(name))));
    }
  }

  /** Returns why there can be no hosts on this machine; empty if there can. */
  static Optional<String> obstacle() throws IOException, InterruptedException {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      return Optional.of(
          "no Docker engine runs; as root, on Debian: apt-get install docker.io debootstrap, and"
              + " then start dockerd");
    }
    List<String> make = List.of("src/host-image", String.valueOf(DEBIAN), IMAGE);
    if (run(List.of("docker", "image", "inspect", IMAGE)) != 0 && run(make) != 0) {
      return Optional.of(
          "the image of a host cannot be made; to see why: testing/acceptance/"
              + String.join(" ", make));
    }
    return Optional.empty();
  }

  /** Returns the command that runs a program of the hosts' Debian on this machine. */
  static List<String> fromImage(String program) throws IOException {
    return List.of(Path.of("src/with-image").toRealPath().toString(), IMAGE, "/usr/bin/" + program);
  }

  /** Returns the image of {@code -Drpm.host=IMAGE}, or builds a stand-in for Rocky. */
  static String buildRpmImage() throws IOException, InterruptedException {
    String given = System.getProperty("rpm.host", "");
    if (given.isEmpty() && run(List.of("src/rpm-host/build", IMAGE)) != 0) {
      throw new IOException(
          "the image cannot be made; to see why: testing/acceptance/src/rpm-host/build " + IMAGE);
    }
    return given.isEmpty() ? "primacy-rpm-host" : given;
  }

  /** Returns whether systemd runs on all hosts. Some Docker engines do not allow it. */
  boolean haveSystemd() throws IOException, InterruptedException {
    for (String name : NAMES) {
      String running =
          "until [ -S /run/systemd/private ]; do sleep 0.1; done; systemctl is-system-running --wait";
      if (run(List.of("docker", "exec", id(name), "sh", "-c", running)) != 0) {
        return false;
      }
    }
    return true;
  }

  private static int run(List<String> command) throws IOException, InterruptedException {
    List<String> limited = new ArrayList<>(List.of("timeout", "600"));
    limited.addAll(command);
    return new ProcessBuilder(limited)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }

  private String makeKey() throws IOException, InterruptedException {
    Path key = directory.resolve(KEY);
    if (run(List.of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString())) != 0) {
      throw new IOException("ssh-keygen failed; on Debian: apt-get install openssh-client");
    }
    return Files.readString(directory.resolve(KEY + ".pub"));
  }

  private void writeSshPrograms() throws IOException {
    StringBuilder config = new StringBuilder();
    for (String name : NAMES) {
      config.append("Host %s\n  HostName %s\n".formatted(name, address(name)));
    }
    // Each test makes the hosts again, with the same names.
    config.append(
        """
        Host *
          User root
          IdentityFile %s
          StrictHostKeyChecking no
          UserKnownHostsFile /dev/null
          KexAlgorithms curve25519-sha256
          Ciphers aes128-gcm@openssh.com
          LogLevel ERROR
        """
            .formatted(directory.resolve(KEY)));
    Path file = Files.writeString(directory.resolve("ssh.config"), config);
    Files.createDirectories(bin());
    for (String name : List.of("ssh", "scp", "sftp")) {
      writeProgram(name, "/usr/bin/%s -F '%s'".formatted(name, file));
    }
  }

  private void writeProgram(String name, String command) throws IOException {
    Path program =
        Files.writeString(bin().resolve(name), "#!/bin/sh%nexec %s \"$@\"%n".formatted(command));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private GenericContainer<?> container(String image, String name, String key) {
    return new GenericContainer<>(DockerImageName.parse(image))
        .withImagePullPolicy(NEVER)
        .withCommand("sh", "-c", BOOT)
        .withNetwork(network)
        .withNetworkAliases(name)
        .withCopyToContainer(Transferable.of(key, OWNER_ONLY), "/root/.ssh/authorized_keys")
        // Otherwise a host's first command runs a second time, to make its start-up cache.
        .withCopyToContainer(Transferable.of("PRIMACY_CACHE=off\n"), "/etc/environment")
        // Huge pages save CPU time in a virtual machine. So does not verifying classes.
        .withCopyToContainer(
            Transferable.of(
                """
                [Manager]
                DefaultEnvironment="_JAVA_OPTIONS=-XX:+UseTransparentHugePages -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
                """),
            "/etc/systemd/system.conf")
        // A container that is killed loses nothing that it has written.
        .withCopyToContainer(Transferable.of("force-unsafe-io\n"), "/etc/dpkg/dpkg.cfg.d/fast")
        .withTmpFs(Map.of("/run", "rw", "/run/lock", "rw", "/tmp", "rw"))
        .withStartupCheckStrategy(
            new IsRunningStartupCheckStrategy().withTimeout(Duration.ofMinutes(1)))
        .withCreateContainerCmdModifier(command -> {
          HostConfig config = Optional.ofNullable(command.getHostConfig()).orElseThrow();
          // What systemd needs as the first process, and the virtual IP address.
          config
              .withCapAdd(Capability.SYS_ADMIN, Capability.NET_ADMIN)
              // The name of a lost host is passed on to this address, where no server answers.
              .withDns("127.0.0.1")
              .withSecurityOpts(List.of("seccomp=unconfined", "apparmor=unconfined"))
              .withCgroupnsMode("private")
              .withBinds(
                  Stream.concat(
                          Stream.of(VOLUME + ":" + SHARED),
                          Stream.of(NEWEST_POSTGRESQL, SELECTED_POSTGRESQL)
                              .distinct()
                              .filter(Files::exists)
                              .map(path -> path + ":" + path + ":ro"))
                      .map(Bind::parse)
                      .toList());
          command.withHostName(name).withIpv4Address(address(name));
        });
  }

  /** The directory with {@code ssh}, {@code scp} and {@code sftp}. */
  Path bin() {
    return directory.resolve("bin");
  }

  /** The file with the addresses of the hosts, in the format of {@code /etc/hosts}. */
  Path addresses() {
    return directory.resolve("hosts");
  }

  static String address(String name) {
    return SUBNET + (10 + Integer.parseInt(name.substring(2)));
  }

  /** Ends all processes of a host at once, as if its power had failed. */
  void kill(String name) {
    var _ = DockerClientFactory.instance().client().killContainerCmd(id(name)).exec();
  }

  void start(String name) {
    var _ = DockerClientFactory.instance().client().startContainerCmd(id(name)).exec();
  }

  /** Shuts a host down in the usual way, and starts it again. */
  void reboot(String name) throws IOException, InterruptedException {
    int _ = run(List.of(bin().resolve("ssh").toString(), name, "systemctl", "poweroff"));
    if (run(List.of("docker", "wait", id(name))) != 0) {
      throw new IOException(name + " does not shut down");
    }
    start(name);
  }

  /** From now on, a host that shuts down starts again by itself, so that it can reboot. */
  void allowReboots() throws IOException, InterruptedException {
    for (String name : NAMES) {
      if (run(List.of("docker", "update", "--restart=always", id(name))) != 0) {
        throw new IOException("Docker would not start " + name + " again");
      }
    }
  }

  /** Freezes all processes of a host, until {@link #resume}. */
  void freeze(String name) {
    var _ = DockerClientFactory.instance().client().pauseContainerCmd(id(name)).exec();
  }

  void resume(String name) {
    var _ = DockerClientFactory.instance().client().unpauseContainerCmd(id(name)).exec();
  }

  /** Takes a host off the network, until {@link #plugIn}. */
  void unplug(String name) {
    var _ =
        DockerClientFactory.instance()
            .client()
            .disconnectFromNetworkCmd()
            .withNetworkId(network.getId())
            .withContainerId(id(name))
            .exec();
  }

  void plugIn(String name) {
    var _ =
        DockerClientFactory.instance()
            .client()
            .connectToNetworkCmd()
            .withNetworkId(network.getId())
            .withContainerId(id(name))
            .withContainerNetwork(
                new ContainerNetwork()
                    .withAliases(name)
                    .withIpamConfig(new ContainerNetwork.Ipam().withIpv4Address(address(name))))
            .exec();
  }

  String id(String name) {
    return Optional.ofNullable(containers.get(name)).orElseThrow().getContainerId();
  }

  @Override
  public void close() {
    containers.values().forEach(GenericContainer::stop);
    network.close();
    var _ = DockerClientFactory.instance().client().removeVolumeCmd(VOLUME).exec();
  }
}
