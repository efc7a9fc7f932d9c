package dev.primacy.cli.cluster;

import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands that change which of two sites takes the writes. */
@Command(
    name = "site",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Moves the writes between a cluster and its standby cluster at another site.",
    subcommands = {SiteSwitchoverCommand.class, SiteCommand.Promote.class, SiteFollowCommand.class})
public final class SiteCommand implements Runnable {
  @Override
  public void run() {
    throw new CommandFailure(Exit.USAGE, "a command is missing; to list them: primacy site --help");
  }

  /** The options with which an operator sees and confirms what a command would do. */
  static final class Consent {
    @Option(names = "--dry-run", description = "Only make the checks, and show the consequences.")
    boolean dryRun;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    /** Returns whether the command goes on. */
    boolean ask(CommandContext context, List<String> consequences, String question) {
      consequences.forEach(context.out()::println);
      if (dryRun) {
        context.printMessage(
            consequences.isEmpty()
                ? "all checks have passed; nothing was changed"
                : "nothing was changed; without --dry-run the command would go on, so read the lines above first");
      } else {
        ConfirmationPrompt.ask(context, yes, question);
      }
      return !dryRun;
    }
  }

  /** Gives a standby cluster a primary, without the help of the other site. */
  @Command(
      name = "promote",
      description = {
        "Lets a standby cluster take writes, after its source was lost. The source's last commits may be missing.",
        "The other site steps down when it sees this one. While both sites work, use `primacy site switchover`."
      })
  static final class Promote extends RemoteCommand {
    @Mixin private final ClusterParameter cluster = new ClusterParameter();
    @Mixin private final Consent consent = new Consent();

    @Option(
        names = "--force",
        description =
            "Go on although the other site may still take writes or has replaced this one, or the archive has newer WAL.")
    private boolean force;

    @Option(
        names = "--drill",
        description =
            "Only let one node take test writes, on another port, until `primacy site follow`. The source, its archive and its clients are not affected.")
    private boolean drill;

    @Option(
        names = "--drill-port",
        paramLabel = "PORT",
        description = "The port for --drill. Default: " + DrillSteps.DEFAULT_PORT + ".")
    private @Nullable Integer drillPort;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        converter = Seconds.class,
        defaultValue = "120s",
        description =
            "How long to wait for the primary. The promotion continues anyway."
                + ProgressTimeout.HELP)
    private int wait;

    Promote(CommandContext context) {
      super(context);
    }

    @Override
    public void checkArguments() {
      if (drillPort != null && (!drill || drillPort < 1)) {
        throw new CommandFailure(
            Exit.USAGE, "nothing was done: --drill-port needs --drill, and a port above 0");
      }
    }

    @Override
    public void run(ManagerClient managers) {
      SiteClient site = new SiteClient(managers, cluster, wait, context);
      if (drill) {
        new DrillSteps(site, consent, context)
            .begin(drillPort == null ? DrillSteps.DEFAULT_PORT : drillPort);
        return;
      }
      var request =
          PromoteSiteRequest.newBuilder()
              .setCluster(site.cluster())
              .setForce(force)
              .setRequestedBy(SiteClient.USER);
      SiteChangeResponse plan = site.send(o -> o.promoteSite(request.setDryRun(true).build()));
      if (!plan.getChanged()) {
        site.awaitPrimary();
        context
            .out()
            .println(
                "this site takes writes already, on %s; nothing was done"
                    .formatted(site.status().getPrimary()));
      } else if (consent.ask(
          context,
          plan.getConsequencesList(),
          "Let the site of %s take writes?"
              .formatted(String.join(", ", site.last().getAddressesList())))) {
        var _ = site.send(o -> o.promoteSite(request.setDryRun(false).build()));
        site.awaitPrimary();
        context
            .out()
            .println(
                "%s is primary, and this site takes writes. When the other site is back, type for it: primacy site follow %s -c SITE_TO_DISCARD --source SITE_TO_KEEP"
                    .formatted(site.status().getPrimary(), site.cluster()));
      }
    }
  }
}
