package dev.primacy.cli.command;

import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.PlaygroundDiscoveryDirectory;
import dev.primacy.localcluster.PlaygroundDiscoveryFile;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options shared by all commands that connect to a manager. */
public final class RemoteOptions {

  @Option(
      names = "--managers",
      paramLabel = "HOST:PORT,...",
      description =
          "The managers' gRPC addresses, tried in this order. Default: PRIMACY_MANAGERS, or else"
              + " the newest running playground.")
  private @Nullable String managers;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      defaultValue = "20",
      description = "How long to wait for an answer. Default: ${DEFAULT-VALUE}.")
  private int timeout;

  @Option(
      names = "--certificates",
      paramLabel = "DIR",
      description =
          "The directory with your certificate (operator-NAME.pem, or client-NAME.pem for a pooler) and roots.pem. Default:"
              + " PRIMACY_CERTIFICATES.")
  private @Nullable Path certificates;

  private final CommandContext shell;

  public RemoteOptions(CommandContext shell) {
    this.shell = shell;
  }

  /** Returns a client for the managers. */
  public ManagerClient connect() {
    if (timeout < 1) {
      throw new CommandFailure(Exit.USAGE, "--timeout must be 1 or more seconds");
    }
    return new ManagerClient(addresses(), Duration.ofSeconds(timeout), certificate());
  }

  /** Returns the operator's certificate; empty for managers without TLS, as in a playground. */
  public Optional<TlsFiles> certificate() {
    return certificate(CertificateRole.OPERATOR);
  }

  public Optional<TlsFiles> certificate(CertificateRole role) {
    String variable = shell.environment().getOrDefault("PRIMACY_CERTIFICATES", "");
    if (certificates == null && (variable.isBlank() || isForPlayground())) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          TlsFiles.open(certificates == null ? Path.of(variable) : certificates, role, shell::say));
    } catch (IOException e) {
      throw new CommandFailure(Exit.CONFIGURATION, String.valueOf(e.getMessage()));
    }
  }

  private boolean isForPlayground() {
    return managers == null && shell.environment().getOrDefault("PRIMACY_MANAGERS", "").isBlank();
  }

  /** Returns the playground to which the managers belong, if they belong to one. */
  public Optional<PlaygroundDiscoveryFile> playground() {
    List<Address> asked = addresses();
    return playgrounds().stream()
        .filter(marker -> marker.managers().containsAll(asked))
        .findFirst();
  }

  /** Returns the running playgrounds that the caller can find, newest first. */
  List<PlaygroundDiscoveryFile> playgrounds() {
    return PlaygroundDiscoveryDirectory.of(shell.environment()).running();
  }

  public List<Address> addresses() {
    if (managers != null) {
      return parse("--managers", managers);
    }
    String variable = shell.environment().getOrDefault("PRIMACY_MANAGERS", "");
    if (!variable.isBlank()) {
      return parse("PRIMACY_MANAGERS", variable);
    }
    return playgrounds().stream()
        .findFirst()
        .map(PlaygroundDiscoveryFile::managers)
        .orElseThrow(() ->
            new CommandFailure(
                Exit.NO_MANAGER,
                "the managers' addresses are missing, and no playground is running: use --managers"
                    + " HOST:PORT,... or set PRIMACY_MANAGERS; to try Primacy out: primacy"
                    + " playground"));
  }

  private static List<Address> parse(String source, String text) {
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

  public TerminalCapabilities style() {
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
    public String nameFrom(ManagerClient managers) {
      return managers.cluster(name()).getCluster();
    }
  }
}
