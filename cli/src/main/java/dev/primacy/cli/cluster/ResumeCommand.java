package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ResumeFailoversRequest;
import dev.primacy.api.v1.ResumeFailoversResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code resume} command: ends the delay of failovers after many in a row. */
@Command(
    name = "resume",
    description = {
      "Ends the delay of failovers after many in a row.",
      "First find out why the primaries failed: the next one may fail too.",
      "You can safely repeat this command."
    })
public final class ResumeCommand extends FormattedCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  ResumeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    ResumeFailoversRequest request =
        ResumeFailoversRequest.newBuilder().setCluster(cluster.nameFrom(managers)).build();
    ResumeFailoversResponse answer = managers.change(o -> o.resumeFailovers(request));
    print(answer, () -> List.of(sentence(answer)));
  }

  private static String sentence(ResumeFailoversResponse answer) {
    return answer.getCounted() == 0
        ? "%s: failovers are not delayed; there was nothing to reset".formatted(answer.getCluster())
        : "%s: failovers are not delayed; their count was reset from %d to 0"
            .formatted(answer.getCluster(), answer.getCounted());
  }
}
