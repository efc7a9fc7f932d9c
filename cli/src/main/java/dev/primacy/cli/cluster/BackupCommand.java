package dev.primacy.cli.cluster;

import dev.primacy.cli.daemon.RestoreCopyCommand;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import picocli.CommandLine.Command;

/** The commands for backups. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Finds out whether a restore would work, or restores a copy with earlier data.",
    subcommands = {VerifyBackupCommand.class, RestoreCopyCommand.class})
public final class BackupCommand implements Runnable {

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE,
        "a command is missing; your backup tool makes backups, and these commands restore them: primacy backup verify, primacy backup restore-copy");
  }
}
