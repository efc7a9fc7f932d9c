package dev.primacy.cli.managers;

import dev.primacy.api.v1.AddManagerRequest;
import dev.primacy.api.v1.AddManagerResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.RemoveManagerRequest;
import dev.primacy.api.v1.RemoveManagerResponse;
import dev.primacy.api.v1.ReplaceManagerRequest;
import dev.primacy.api.v1.ReplaceManagerResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.Seconds;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that add, remove and replace one manager of the group. */
final class ManagerChangeCommands {

  private ManagerChangeCommands() {}

  /** The option {@code --wait}, for commands after which a new member has to receive the log. */
  static final class WaitOption {

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        converter = Seconds.class,
        defaultValue = "60s",
        description =
            "How long to wait until the manager takes part. The change continues anyway. Default:"
                + " ${DEFAULT-VALUE}.")
    private int seconds;

    /** Waits until the group counts the manager at this address. */
    private void awaitMember(ManagerClient managers, String manager, String address) {
      Poller poller =
          new Poller(
              managers.progress(), manager + " to join the group", Duration.ofSeconds(seconds));
      if (poller.pollUntil(() -> findMember(managers, manager, address)).isEmpty()) {
        throw new CommandFailure(
            Exit.STILL_RUNNING,
            "%s does not take part in the group yet. The log output of that manager and of the leading manager says why."
                    .formatted(manager)
                + " You can safely repeat this command");
      }
    }

    private static Optional<?> findMember(ManagerClient managers, String manager, String address) {
      return managers.fetchStatus("").getManagersList().stream()
          .filter(m -> m.getId().equals(manager))
          .filter(m -> address.isEmpty() || m.getAddress().equals(address))
          .filter(m ->
              m.getRole() == ManagerRole.MANAGER_ROLE_FOLLOWER
                  || m.getRole() == ManagerRole.MANAGER_ROLE_LEADER)
          .findFirst();
    }
  }

  /** Adds a new manager to the group. */
  @Command(
      name = "add",
      description = {
        "Adds a new manager to the group.",
        "Start it first, with an empty directory. In its manager.peers, list it and at least one"
            + " manager of the group.",
        "Agents and applications learn its address by themselves."
      })
  static final class Add extends RemoteCommand {

    @Mixin private WaitOption wait = new WaitOption();

    @Parameters(
        paramLabel = "HOST:PORT",
        description = "The new manager's gRPC address (`api` in its configuration).")
    private String address = "";

    Add(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      AddManagerRequest request = AddManagerRequest.newBuilder().setAddress(address).build();
      // This request may be repeated, so a lost answer does not matter.
      AddManagerResponse begun = managers.sendRecovery(r -> r.addManager(request));
      if (begun.getTakesPart()) {
        context
            .out()
            .println(begun.getManager() + " already takes part in the group; nothing was done");
        return;
      }
      wait.awaitMember(managers, begun.getManager(), begun.getAddress());
      context.out().println(begun.getManager() + " takes part in the group");
    }
  }

  /** Removes a manager from the group for good. */
  @Command(
      name = "remove",
      description = {
        "Removes a manager from the group for good. It may run or be lost.",
        "This is refused if no majority of the other managers runs.",
        "A removed manager takes no part any more, even if it is started again."
      })
  static final class Remove extends RemoteCommand {

    @Parameters(paramLabel = "MANAGER", description = "The manager's name, such as m2.")
    private String manager = "";

    Remove(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      RemoveManagerRequest request = RemoveManagerRequest.newBuilder().setManager(manager).build();
      // Repeating this request does no harm either.
      RemoveManagerResponse done = managers.sendRecovery(r -> r.removeManager(request));
      context
          .out()
          .println(
              (done.getRemoved()
                      ? "%s was removed from the group; the managers are %s"
                      : "%s is no manager of the group, so nothing was done; the managers are %s")
                  .formatted(manager, String.join(" ", done.getManagersList())));
    }
  }

  /** Adds a manager that has lost its directory or has moved to the group again. */
  @Command(
      name = "replace",
      description = {
        "Adds a manager that has lost its directory, or has moved to another host, to the group"
            + " again, as a new member.",
        "Start this manager first, with an empty directory.",
        "The other managers and the databases continue to run.",
        "Old files in the manager's directory are moved to `set-aside` in it."
      })
  static final class Replace extends RemoteCommand {

    @Mixin private WaitOption wait = new WaitOption();

    @Parameters(paramLabel = "MANAGER", description = "The manager's name, such as m2.")
    private String manager = "";

    @Option(
        names = "--at",
        paramLabel = "HOST:PORT",
        description = "The manager's new gRPC address, if it has moved.")
    private @Nullable String address;

    Replace(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      ReplaceManagerRequest request =
          ReplaceManagerRequest.newBuilder()
              .setManager(manager)
              .setAddress(address == null ? "" : address)
              .build();
      // This request may be repeated, so a lost answer does not matter.
      ReplaceManagerResponse begun = managers.sendRecovery(r -> r.replaceManager(request));
      if (begun.getTakesPart()) {
        context.out().println(manager + " already takes part in the group; nothing was done");
        return;
      }
      wait.awaitMember(managers, manager, begun.getAddress());
      context.out().println(manager + " takes part in the group again, as a new member");
    }
  }
}
