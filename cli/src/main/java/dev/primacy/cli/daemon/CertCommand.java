package dev.primacy.cli.daemon;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.core.id.Names;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.PemFile;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code cert} command: makes certificates for those who have no PKI, and revokes any. */
@Command(
    name = "cert",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description =
        "Makes and revokes the certificates of managers, agents, operators and applications.",
    subcommands = {
      CertCommand.CreateCa.class,
      CertCommand.Issue.class,
      RevocationCommands.Revoke.class,
      RevocationCommands.ListAll.class
    })
public final class CertCommand implements Runnable {

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE, "a command is missing; to create a CA: primacy cert create-ca");
  }

  /** The directory of the CA. */
  static final class DirectoryOption {
    @Option(
        names = "--dir",
        paramLabel = "DIR",
        defaultValue = "primacy-tls",
        description =
            "The directory of the CA, outside the hosts of the cluster. Default: ${DEFAULT-VALUE}.")
    private Path directory = Path.of("primacy-tls");
  }

  /** Creates a private CA. */
  @Command(
      name = "create-ca",
      mixinStandardHelpOptions = true,
      description = {
        "Creates a private CA: its key in ca.pem, and its certificate in roots.pem.",
        "If roots.pem exists, the new CA is added to it, so that both are trusted."
      })
  static final class CreateCa implements Runnable {

    @Mixin private DirectoryOption where = new DirectoryOption();

    private final CommandContext context;

    CreateCa(CommandContext context) {
      this.context = context;
    }

    @Override
    public void run() {
      try {
        PrivateCa.create(where.directory);
      } catch (IOException e) {
        throw new CommandFailure(Exit.FAILED, String.valueOf(e.getMessage()));
      }
      context
          .out()
          .printf(
              "created a CA in %s%n"
                  + "Keep %s secret: with this file, an attacker can control your clusters.%n",
              where.directory, where.directory.resolve(PrivateCa.FILE));
    }
  }

  /** Issues one certificate. */
  @Command(
      name = "issue",
      mixinStandardHelpOptions = true,
      description = {
        "Issues a certificate, or renews it. The file contains the private key, too.",
        "Running processes use a new file from their next connection on."
      })
  static final class Issue implements Runnable {

    private static final int DEFAULT_DAYS = 365;

    @Mixin private DirectoryOption where = new DirectoryOption();

    @Parameters(
        index = "0",
        paramLabel = "ROLE",
        description = "manager, agent, operator or client (an application or a monitoring system).")
    private String role = "";

    @Parameters(
        index = "1",
        paramLabel = "NAME",
        description =
            "The id of a manager, CLUSTER/NODE of an agent, or any name of an operator or client.")
    private String name = "";

    @Option(
        names = "--host",
        paramLabel = "HOST",
        split = ",",
        description =
            "DNS names and IP addresses of the host. An agent needs each one at which standbys or"
                + " applications reach its PostgreSQL. Default: those of the renewed certificate.")
    private List<String> hosts = List.of();

    @Option(
        names = "--days",
        paramLabel = "N",
        description =
            "How long the certificate is valid. Default: as the renewed certificate, or "
                + DEFAULT_DAYS
                + ".")
    private Optional<Integer> days = Optional.empty();

    @Option(
        names = "--server",
        description =
            "Make a client's certificate valid for a server too, such as PgBouncer. A renewal keeps"
                + " that.")
    private boolean server;

    @Option(
        names = "--clusters",
        paramLabel = "CLUSTER,...",
        description =
            "Limit an operator or a client to these clusters. Default: as the renewed certificate.")
    private List<String> clusterLists = List.of();

    @Option(
        names = "--read-only",
        description =
            "Limit an operator or a client to reading. Default: as the renewed certificate.")
    private boolean isReadOnly;

    @Option(
        names = "--reset-limits",
        description = "Do not keep the limits of the renewed certificate.")
    private boolean resetsLimits;

    private final CommandContext context;

    Issue(CommandContext context) {
      this.context = context;
    }

    @Override
    public void run() {
      CertificateHolder holder = parseHolder();
      if (days.orElse(DEFAULT_DAYS) < 1) {
        throw new CommandFailure(Exit.USAGE, "--days must be 1 or more");
      }
      checkLimits(holder);
      try {
        PrivateCa ca = PrivateCa.open(where.directory);
        List<String> names = hosts.isEmpty() ? ca.readHosts(holder) : hosts;
        CertificateLimits limits = resolveLimits(ca, holder);
        int validDays = days.orElseGet(() -> ca.readDays(holder).orElse(DEFAULT_DAYS));
        Path file = ca.issue(holder, limits, names, validDays, server || ca.isForServer(holder));
        X509Certificate issued = PemFile.read(file).parseCertificates().getFirst();
        if (names.isEmpty() && holder.role() == CertificateRole.AGENT) {
          context.printMessage(
              "this certificate names no host, so no standby can verify a PostgreSQL that presents it;"
                  + " issue it again with --host");
        }
        context
            .out()
            .printf(
                "issued %s%nIt has the serial number %s, and reaches %s.%nCopy it and %s to %s.%n",
                file,
                CertificateId.of(issued).serial(),
                CertificateLimits.of(issued),
                TlsFiles.ROOTS,
                describeDestination(holder));
      } catch (IOException | CertificateException e) {
        throw new CommandFailure(Exit.FAILED, String.valueOf(e.getMessage()));
      }
    }

    // The lists are split here, not by picocli. picocli would turn "," into an empty list, and the
    // certificate would then be valid for every cluster.
    private List<String> parseClusters() {
      return clusterLists.stream().flatMap(list -> Stream.of(list.split(",", -1))).toList();
    }

    private void checkLimits(CertificateHolder holder) {
      List<String> clusters = parseClusters();
      if (!holder.role().canBeLimited() && (isReadOnly || !clusters.isEmpty())) {
        throw new CommandFailure(
            Exit.USAGE, "--clusters and --read-only are only for operators and clients");
      }
      for (String cluster : clusters) {
        if (!Names.isName(cluster)) {
          throw new CommandFailure(
              Exit.USAGE,
              "--clusters: '%s' is not a cluster's name; use lower-case letters, digits and hyphens"
                  .formatted(cluster));
        }
      }
    }

    private CertificateLimits resolveLimits(PrivateCa ca, CertificateHolder holder)
        throws IOException {
      CertificateLimits before =
          resetsLimits || !holder.role().canBeLimited()
              ? CertificateLimits.NONE
              : ca.readLimits(holder);
      return new CertificateLimits(
          clusterLists.isEmpty() ? before.clusters() : parseClusters(),
          isReadOnly || before.isReadOnly());
    }

    private static String describeDestination(CertificateHolder holder) {
      return switch (holder.role()) {
        case MANAGER, AGENT -> "its host, to the directory that `tls` names in primacy.yaml";
        case OPERATOR ->
            "its holder's machine, and name their directory as `certificates` in ~/.config/primacy/client.yaml";
        case CLIENT -> "the host of the program that uses it";
      };
    }

    private CertificateHolder parseHolder() {
      CertificateRole wanted =
          CertificateRole.of(role)
              .orElseThrow(() ->
                  new CommandFailure(
                      Exit.USAGE,
                      "'%s' is no role; write manager, agent, operator or client".formatted(role)));
      if (name.contains("/") != (wanted == CertificateRole.AGENT)) {
        throw new CommandFailure(
            Exit.USAGE,
            wanted == CertificateRole.AGENT
                ? "'%s' is not an agent's name; write CLUSTER/NODE".formatted(name)
                : "only the name of an agent contains a slash");
      }
      try {
        return new CertificateHolder(wanted, name);
      } catch (IllegalArgumentException e) {
        throw new CommandFailure(Exit.USAGE, String.valueOf(e.getMessage()));
      }
    }
  }
}
