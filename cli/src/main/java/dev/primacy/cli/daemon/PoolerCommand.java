package dev.primacy.cli.daemon;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.cli.logging.ProcessLog;
import dev.primacy.core.units.Units;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.linux.Sysctl;
import dev.primacy.pooler.Pooler;
import dev.primacy.pooler.PoolerAdapter;
import dev.primacy.pooler.haproxy.HaProxy;
import dev.primacy.pooler.pgbouncer.PgBouncer;
import dev.primacy.pooler.pgbouncer.ReaderSettings;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code pooler} commands: each runs an adapter beside a pooler or a load balancer. */
@Command(
    name = "pooler",
    mixinStandardHelpOptions = true,
    description = {
      "Makes PgBouncer or HAProxy follow the primary. It runs in the foreground.",
      "With TLS, it needs a client's certificate (client-NAME.pem) instead of an operator's."
    },
    subcommands = {PoolerCommand.ForPgBouncer.class, PoolerCommand.ForHaProxy.class})
public final class PoolerCommand implements Runnable {

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE, "name the program: primacy pooler pgbouncer, or primacy pooler haproxy");
  }

  /** What all adapters have in common. */
  abstract static class ForAny implements Runnable {

    @Mixin private RemoteOptions remote;

    @Parameters(paramLabel = "CLUSTER", description = "The cluster's name.")
    private String cluster = "";

    @Option(
        names = "--socket",
        required = true,
        paramLabel = "FILE",
        description = "The Unix socket on which the program takes commands.")
    private Path socket = Path.of("");

    private final String program;
    private final CommandContext context;

    ForAny(CommandContext context, String program) {
      this.program = program;
      this.context = context;
      this.remote = new RemoteOptions(context);
    }

    abstract Pooler open(Path socket) throws IOException;

    @Override
    public void run() {
      var log =
          HostConfiguration.readLogSettings(HostConfiguration.DEFAULT_FILE, context.environment());
      ProcessLog.configure(DaemonCommand.requireValidSettings(log, context), context.environment());
      remote.setWarningHandler(LoggerFactory.getLogger(PoolerCommand.class)::warn);
      Optional<TlsFiles> tls = remote.openCertificate(CertificateRole.CLIENT);
      try {
        String host = Sysctl.HOST.readHostName();
        ProcessLog.setThreadContext(cluster, host);
        String name = "%s on %s (%s)".formatted(program, host, socket);
        PoolerAdapter adapter =
            new PoolerAdapter(
                new PoolerAdapter.Settings(cluster, name, remote.managerAddresses(), tls),
                open(socket));
        DaemonCommand.closeOnSignal(adapter);
        adapter.run(() -> SystemdNotifier.createSocketSender(System.getenv()).accept("READY=1"));
      } catch (IOException e) {
        throw DaemonCommand.buildExitFailure(Exit.CONFIGURATION, String.valueOf(e.getMessage()));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Runs the adapter for PgBouncer. */
  @Command(
      name = "pgbouncer",
      mixinStandardHelpOptions = true,
      description = {
        "Makes PgBouncer follow the primary, and holds its clients during a switchover.",
        "Run it on PgBouncer's host, as the same user."
      })
  static final class ForPgBouncer extends ForAny {

    // The managers do not wait for an adapter that is silent for 5 s.
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READERS_GRACE_PERIOD = Duration.ofSeconds(5);

    @Option(
        names = "--databases",
        required = true,
        paramLabel = "FILE",
        description = "The file with this cluster's databases, which pgbouncer.ini includes.")
    private Path databases = Path.of("");

    @Option(
        names = "--hold",
        paramLabel = "TIME",
        converter = Seconds.class,
        defaultValue = "30s",
        description = "How long clients wait for a new primary at most. Default: ${DEFAULT-VALUE}.")
    private int hold;

    @Option(
        names = "--readers",
        paramLabel = "FILE",
        description = "A second included file, whose databases are read-only and follow a standby.")
    private @Nullable Path readers;

    @Option(
        names = "--max-lag",
        paramLabel = "SIZE",
        description = "Readers leave a standby that lags more, such as 16MB. Default: no limit.")
    private @Nullable String maxLag;

    @Option(
        names = "--fall-back",
        description = "Readers use the primary while no standby qualifies.")
    private boolean fallsBack;

    ForPgBouncer(CommandContext context) {
      super(context, "PgBouncer");
    }

    @Override
    Pooler open(Path socket) throws IOException {
      if (hold <= DRAIN_TIMEOUT.toSeconds()) {
        throw new CommandFailure(
            Exit.USAGE, "--hold must be more than %d seconds".formatted(DRAIN_TIMEOUT.toSeconds()));
      }
      return new PgBouncer(
          socket,
          databases,
          new PgBouncer.Limits(DRAIN_TIMEOUT, Duration.ofSeconds(hold)),
          findReaderSettings());
    }

    private Optional<ReaderSettings> findReaderSettings() {
      if (readers == null && (maxLag != null || fallsBack)) {
        throw new CommandFailure(Exit.USAGE, "--max-lag and --fall-back need --readers FILE");
      }
      long maxLagBytes =
          maxLag == null
              ? Long.MAX_VALUE
              : Units.parseSize(maxLag)
                  .orElseThrow(() -> new CommandFailure(Exit.USAGE, "write --max-lag like 16MB"));
      return Optional.ofNullable(readers)
          .map(file -> new ReaderSettings(file, maxLagBytes, fallsBack, READERS_GRACE_PERIOD));
    }
  }

  /** Runs the adapter for HAProxy. */
  @Command(
      name = "haproxy",
      mixinStandardHelpOptions = true,
      description =
          "Switches HAProxy to a new primary at once, before its health checks notice it.")
  static final class ForHaProxy extends ForAny {

    @Option(
        names = "--backend",
        required = true,
        paramLabel = "NAME",
        description = "The section (backend or listen) that leads to the primary.")
    private String backend = "";

    ForHaProxy(CommandContext context) {
      super(context, "HAProxy");
    }

    @Override
    Pooler open(Path socket) throws IOException {
      return new HaProxy(socket, backend);
    }
  }
}
