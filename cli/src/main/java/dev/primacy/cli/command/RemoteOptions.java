package dev.primacy.cli.command;

import dev.primacy.api.v1.StatusRequest;
import dev.primacy.cli.config.ClientFile;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.PlaygroundDiscoveryDirectory;
import dev.primacy.localcluster.PlaygroundDiscoveryFile;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.GrpcPreloader;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The options shared by all commands that connect to a manager. */
public final class RemoteOptions {

  private static final String PLAYGROUND = "playground";

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description =
          "A client file, or a host's file. Default: PRIMACY_CLIENT_FILE, ~/.config/primacy/client.yaml, /etc/primacy/client.yaml, or /etc/primacy/primacy.yaml.")
  private @Nullable Path file;

  @Option(
      names = "--managers",
      paramLabel = "HOST:PORT,...",
      description =
          "The managers' gRPC addresses, or the word playground. Default: PRIMACY_MANAGERS, the file, or the newest running playground.")
  private @Nullable String managers;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "20s",
      description =
          "How long to wait for an answer, or while it is too early for the request. Default: ${DEFAULT-VALUE}.")
  private int timeout;

  @Option(
      names = "--certificates",
      paramLabel = "DIR",
      description =
          "The directory with your certificate (operator-NAME.pem, or client-NAME.pem for a pooler) and roots.pem. Default:"
              + " PRIMACY_CERTIFICATES, or as the file says.")
  private @Nullable Path certificates;

  private final CommandContext shell;
  private Consumer<String> warnings;
  private @Nullable Installation installation;

  public RemoteOptions(CommandContext shell) {
    this.shell = shell;
    warnings = shell::printMessage;
  }

  /** Returns a client for the managers of this file, whatever the environment names. */
  public static ManagerClient connectTo(Path file, int timeoutSeconds, CommandContext shell) {
    RemoteOptions options = new RemoteOptions(shell);
    options.file = file;
    options.timeout = timeoutSeconds;
    return options.connect();
  }

  /** Sends warnings about certificates to the log of a daemon. */
  public void setWarningHandler(Consumer<String> log) {
    warnings = log;
  }

  /** Returns a client for the managers. */
  public ManagerClient connect() {
    if (timeout < 1) {
      throw new CommandFailure(Exit.USAGE, "--timeout must be 1 or more seconds");
    }
    GrpcPreloader.start();
    return new ManagerClient(managerAddresses(), Duration.ofSeconds(timeout), openCertificate())
        .withProgress(shell.progress())
        .withDefaultCluster(installation().defaultCluster());
  }

  /** Returns this user's best certificate; empty for managers without TLS. */
  public Optional<TlsFiles> openCertificate() {
    List<String> arguments =
        command == null
            ? List.of()
            : command.positionalParameters().stream()
                .flatMap(each -> each.stringValues().stream())
                .toList();
    return openChosenCertificate(search -> search.openBest(arguments));
  }

  public Optional<TlsFiles> openCertificate(CertificateRole role) {
    return openChosenCertificate(search -> search.openForRole(role));
  }

  private interface CertificateChoice {
    TlsFiles choose(CertificateSearch search) throws IOException;
  }

  private Optional<TlsFiles> openChosenCertificate(CertificateChoice choice) {
    List<Path> directories =
        Optional.ofNullable(certificates)
            .or(() ->
                readEnvironmentVariable("PRIMACY_CERTIFICATES")
                    .filter(_ -> file == null && findPlayground().isEmpty())
                    .map(Path::of))
            .map(directory -> List.of(directory))
            .orElseGet(this::listCertificateDirectories);
    try {
      return directories.isEmpty()
          ? Optional.empty()
          : Optional.of(choice.choose(new CertificateSearch(directories, warnings)));
    } catch (IOException e) {
      throw new CommandFailure(Exit.CONFIGURATION, String.valueOf(e.getMessage()));
    }
  }

  private List<Path> listCertificateDirectories() {
    List<Path> named = installation().certificateDirectories();
    return named.isEmpty()
        ? findPlayground().flatMap(PlaygroundDiscoveryFile::findTlsDirectory).stream().toList()
        : named;
  }

  private Optional<String> readEnvironmentVariable(String name) {
    return Optional.ofNullable(shell.environment().get(name)).filter(value -> !value.isBlank());
  }

  /** Returns the playground to which the managers belong, if they belong to one. */
  public Optional<PlaygroundDiscoveryFile> findPlayground() {
    List<Address> asked = managerAddresses();
    return listPlaygrounds().stream()
        .filter(marker -> marker.managers().containsAll(asked))
        .findFirst();
  }

  /** Returns the running playgrounds that the caller can find, newest first. */
  List<PlaygroundDiscoveryFile> listPlaygrounds() {
    return PlaygroundDiscoveryDirectory.of(shell.environment()).listRunning();
  }

  public List<Address> managerAddresses() {
    return installation().managers();
  }

  /** Whether a variable or a file leads commands to other managers than those of a playground. */
  public boolean knowsOtherManagers() {
    return readEnvironmentVariable("PRIMACY_MANAGERS")
        .map(value -> !value.equals(PLAYGROUND))
        .orElseGet(() -> !listClientFiles().isEmpty());
  }

  /** Searches only once, so that a command which connects again stays with the same managers. */
  private Installation installation() {
    if (installation == null) {
      installation = findInstallation();
    }
    return installation;
  }

  private Installation findInstallation() {
    if (managers != null) {
      return resolveManagers("--managers", managers);
    }
    Optional<String> variable = readEnvironmentVariable("PRIMACY_MANAGERS");
    if (file == null && variable.isPresent()) {
      return resolveManagers("PRIMACY_MANAGERS", variable.get());
    }
    List<Path> files = listClientFiles();
    if (files.isEmpty()) {
      return findNewestPlayground(
          "the managers' addresses are missing: write `managers: [HOST:7400, ...]` into ~/.config/primacy/client.yaml,"
              + " use --managers, or set PRIMACY_MANAGERS; to try Primacy out: primacy playground");
    }
    // Do not guess between the playground and the file's managers. A wrong guess could move the
    // primary of a real cluster, or show a healthy playground during an outage.
    if (file == null
        && readEnvironmentVariable("PRIMACY_CLIENT_FILE").isEmpty()
        && !listPlaygrounds().isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE,
          """
          nothing was done: a playground is running, and %1$s names other managers. Say which you mean:
            the playground:    export PRIMACY_MANAGERS=playground
            the real managers: export PRIMACY_CLIENT_FILE=%1$s\
          """
              .formatted(files.getFirst()));
    }
    return Installation.fromFiles(files, shell.environment());
  }

  private Installation resolveManagers(String source, String text) {
    if (text.equals(PLAYGROUND)) {
      return findNewestPlayground(
          source + " names the playground, but none is running; to start one: primacy playground");
    }
    List<Address> addresses = parseAddresses(source, text);
    if (managers == null
        && shell.isTerminal()
        && listPlaygrounds().stream().anyMatch(each -> !each.managers().containsAll(addresses))) {
      shell.printMessage(
          "this command goes to %s (%s), not to the running playground".formatted(text, source));
    }
    return Installation.forManagers(addresses, listClientFiles(), shell.environment());
  }

  private Installation findNewestPlayground(String otherwise) {
    return listPlaygrounds().stream()
        .findFirst()
        .map(playground -> new Installation(playground.managers(), List.of()))
        .orElseThrow(() -> new CommandFailure(Exit.NO_MANAGER, otherwise));
  }

  private List<Path> listClientFiles() {
    if (file != null) {
      return List.of(file);
    }
    return readEnvironmentVariable("PRIMACY_CLIENT_FILE")
        .map(name -> name.equals("none") ? List.<Path>of() : List.of(Path.of(name)))
        .orElseGet(() ->
            ClientFile.listSearchPaths(shell.environment()).stream()
                .filter(RemoteOptions::isPresent)
                .toList());
  }

  /** The host's file also counts if this user may not look into its directory. */
  private static boolean isPresent(Path place) {
    return place.equals(HostConfiguration.DEFAULT_FILE)
        ? !Files.notExists(place)
        : Files.exists(place);
  }

  private static List<Address> parseAddresses(String source, String text) {
    List<Address> addresses = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      addresses.add(
          Address.parse(part.strip())
              .orElseThrow(() ->
                  new CommandFailure(
                      Exit.USAGE,
                      "%s: '%s' is not an address; write HOST:PORT,HOST:PORT with the gRPC ports of"
                              .formatted(source, part)
                          + " the managers (7400 by default)")));
    }
    return List.copyOf(addresses);
  }

  public TerminalCapabilities terminalCapabilities() {
    return new TerminalCapabilities(shell.hasColours(), shell.hasUnicode());
  }

  /** The parameter {@code CLUSTER}, for commands that concern one cluster. */
  public static final class ClusterParameter {

    @Parameters(
        arity = "0..1",
        paramLabel = "CLUSTER",
        description = "The cluster's name. Needed only if there are several.")
    private @Nullable String cluster;

    public Optional<String> name() {
      return Optional.ofNullable(cluster);
    }

    /** Returns the name, or else that of the only cluster. */
    public String resolveName(ManagerClient managers) {
      return managers.resolveCluster(name()).getCluster();
    }

    /** Like {@link #resolveName}, but points to {@code --node} if the name is that of a node. */
    public String resolveNameWithNodeHint(ManagerClient managers) {
      try {
        return resolveName(managers);
      } catch (CommandFailure e) {
        if (cluster != null && e.exit() == Exit.FAILED && isNode(managers)) {
          throw new CommandFailure(
              e.exit(), e.getMessage() + "; for the node, type: --node " + cluster);
        }
        throw e;
      }
    }

    private boolean isNode(ManagerClient managers) {
      return managers
          .query(o -> o.status(StatusRequest.getDefaultInstance()))
          .getClustersList()
          .stream()
          .flatMap(status -> status.getNodesList().stream())
          .anyMatch(node -> node.getName().equals(cluster));
    }
  }

  /** The parameters of commands that concern one node. */
  public static final class ClusterAndNode {
    @Parameters(
        index = "0..1",
        arity = "1..2",
        paramLabel = "[CLUSTER] NODE",
        hideParamSyntax = true,
        description = "The node. Its cluster is needed only if there are several.")
    private List<String> words = new ArrayList<>();

    public String node() {
      return words.getLast();
    }

    public String resolveCluster(ManagerClient managers) {
      return managers
          .resolveCluster(words.size() == 1 ? Optional.empty() : Optional.of(words.getFirst()))
          .getCluster();
    }
  }
}
