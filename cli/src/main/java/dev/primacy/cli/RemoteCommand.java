package dev.primacy.cli;

import dev.primacy.operatorclient.ManagerClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** A command that sends requests to the managers. It has the options that say how to reach them. */
@Command(mixinStandardHelpOptions = true)
abstract class RemoteCommand implements Runnable {

  final CommandContext shell;
  @Mixin final RemoteOptions remote;

  RemoteCommand(CommandContext shell) {
    this.shell = shell;
    this.remote = new RemoteOptions(shell);
  }

  /** Throws a {@code CommandFailure} if the arguments are wrong, before any manager is needed. */
  void checkArguments() {}

  @Override
  public final void run() {
    checkArguments();
    try (ManagerClient managers = remote.connect()) {
      run(managers);
    }
  }

  abstract void run(ManagerClient managers);
}
