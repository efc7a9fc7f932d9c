package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.IntStream;

/**
 * The layout of a local cluster: its managers and nodes, with their directories and addresses. All
 * files are in one directory. All processes listen on loopback, unless a {@link HostPlacement} says
 * otherwise.
 *
 * @param binDir the directory of PostgreSQL's binaries
 * @param isAsync whether commits wait for no standby
 * @param maxFailovers how many automatic failovers in succession have no delay
 * @param hasTls whether all connections are secured by certificates
 */
public record LocalClusterLayout(
    Path directory,
    Path binDir,
    OsUser user,
    ClusterId cluster,
    boolean isAsync,
    int maxFailovers,
    boolean hasTls,
    List<PlannedManager> managers,
    List<PlannedNode> nodes) {

  public static final int MANAGERS = 3;
  private static final int API = 17_400;
  private static final int RAFT = 17_410;
  static final int STATUS_PAGE = 17_420;
  private static final int MANAGER_HTTP = 17_421;
  private static final int POSTGRES = 15_431;
  private static final int AGENT_HTTP = 18_008;
  private static final String LOCALHOST = "localhost";
  private static final CertificateHolder OPERATOR =
      new CertificateHolder(CertificateRole.OPERATOR, "local");

  /** The name of the role and of the database that applications use. */
  public static final String APPLICATION = "app";

  /**
   * A manager of the local cluster.
   *
   * @param prefix the words to put before a command so that it runs on the manager's host
   */
  public record PlannedManager(
      ManagerId id, Path directory, Address api, Address raft, Address http, List<String> prefix) {

    public PlannedManager {
      prefix = List.copyOf(prefix);
    }

    public Path configFile() {
      return directory.resolve("primacy.yaml");
    }

    public Path dataDir() {
      return directory.resolve("raft");
    }

    /** The file with the manager's output. */
    public Path logFile() {
      return directory.resolve(LocalClusterProcesses.LOG_FILE);
    }
  }

  /**
   * A node of the local cluster, with its agent.
   *
   * @param prefix the words to put before a command so that it runs on the node's host
   */
  public record PlannedNode(
      NodeId id, Path directory, Address postgres, Address http, List<String> prefix) {

    public PlannedNode {
      prefix = List.copyOf(prefix);
    }

    /** The configuration file of the node's host. */
    public Path configFile() {
      return directory.resolve("primacy.yaml");
    }

    public Path stateDir() {
      return directory.resolve("state");
    }

    /** The name is short, because a socket's path may have only 107 bytes. */
    public Path socketDir() {
      return directory.resolve("socket");
    }

    public Path dataDir() {
      return directory.resolve("data");
    }
  }

  public LocalClusterLayout {
    managers = List.copyOf(managers);
    nodes = List.copyOf(nodes);
  }

  /**
   * The caller's choices for a local cluster.
   *
   * @param maxFailovers how many automatic failovers in succession have no delay. By default there
   *     is practically no limit, because a local cluster is there to be broken again and again
   * @param hasTls whether all connections are secured by certificates
   */
  public record Spec(
      Path directory,
      Path binDir,
      OsUser user,
      int nodes,
      boolean isAsync,
      int maxFailovers,
      boolean hasTls,
      int managers) {
    public static final int ANY_NUMBER = 1_000_000;

    public Spec(Path directory, Path binDir, OsUser user, int nodes, boolean isAsync) {
      this(directory, binDir, user, nodes, isAsync, ANY_NUMBER, false, MANAGERS);
    }
  }

  /** Returns the layout of a cluster as the caller wishes it, on the given hosts. */
  public static LocalClusterLayout of(Spec spec, HostPlacement site) {
    return new LocalClusterLayout(
        spec.directory(),
        spec.binDir(),
        spec.user(),
        new ClusterId("demo"),
        spec.isAsync(),
        spec.maxFailovers(),
        spec.hasTls(),
        IntStream.range(0, spec.managers()).mapToObj(i -> planManager(spec, i, site)).toList(),
        IntStream.range(0, spec.nodes()).mapToObj(i -> planNode(spec, i, site)).toList());
  }

  private static PlannedManager planManager(Spec spec, int index, HostPlacement site) {
    String name = "m" + (index + 1);
    return new PlannedManager(
        new ManagerId(name),
        spec.directory().resolve(name),
        site.address(index, API),
        site.address(index, RAFT),
        site.address(index, MANAGER_HTTP),
        site.commandPrefix(index));
  }

  private static PlannedNode planNode(Spec spec, int index, HostPlacement site) {
    String name = "n" + (index + 1);
    return new PlannedNode(
        new NodeId(name),
        spec.directory().resolve(name),
        site.address(index, POSTGRES),
        site.address(index, AGENT_HTTP),
        site.commandPrefix(index));
  }

  public PlannedNode node(NodeId id) {
    return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
  }

  /** Returns the gRPC addresses of all managers. */
  public List<Address> managerAddresses() {
    return managers.stream().map(PlannedManager::api).toList();
  }

  Path secretFile(String name) {
    return directory.resolve("secrets").resolve(name);
  }

  /** The directory of all certificates, and of the CA that has issued them. */
  public Path tlsDirectory() {
    return tlsDirectoryIn(directory);
  }

  static Path tlsDirectoryIn(Path directory) {
    return directory.resolve("tls");
  }

  /** Returns the holders of all certificates, each with its DNS names and IP addresses. */
  SequencedMap<CertificateHolder, List<String>> listCertificates() {
    SequencedMap<CertificateHolder, List<String>> hosts = new LinkedHashMap<>();
    hosts.put(OPERATOR, List.of(LOCALHOST));
    for (PlannedManager manager : managers) {
      hosts.put(
          new CertificateHolder(CertificateRole.MANAGER, manager.id().name()),
          List.of(LOCALHOST, manager.api().host()));
    }
    for (PlannedNode node : nodes) {
      hosts.put(
          new CertificateHolder(CertificateRole.AGENT, cluster + "/" + node.id()),
          List.of(LOCALHOST, node.postgres().host()));
    }
    return hosts;
  }

  /** Returns the certificate with which the caller gives orders; empty without TLS. */
  public Optional<TlsFiles> openOperatorCertificate() {
    try {
      return hasTls
          ? Optional.of(
              TlsFiles.open(tlsDirectory(), CertificateRole.OPERATOR, System.err::println))
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Path programDirectory() {
    return directory.resolve("program");
  }
}
