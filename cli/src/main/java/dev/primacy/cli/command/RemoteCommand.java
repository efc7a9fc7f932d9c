package dev.primacy.cli.command;

import dev.primacy.operatorclient.ManagerClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** A command that sends requests to the managers. It has the options that say how to reach them. */
@Command(mixinStandardHelpOptions = true)
public abstract class RemoteCommand implements Runnable {

  public final CommandContext context;
  @Mixin public final RemoteOptions remote;

  public RemoteCommand(CommandContext context) {
    this.context = context;
    this.remote = new RemoteOptions(context);
  }

  /** Throws a {@code CommandFailure} if the arguments are wrong, before any manager is needed. */
  public void checkArguments() {}

  @Override
  public final void run() {
    checkArguments();
    try (ManagerClient managers = remote.connect()) {
      run(managers);
    }
  }

  public abstract void run(ManagerClient managers);
}
