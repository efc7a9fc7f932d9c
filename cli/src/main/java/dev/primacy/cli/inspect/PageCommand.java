package dev.primacy.cli.inspect;

import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.manager.page.StatusPage;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage;
import dev.primacy.ports.HttpPort;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code page} command: shows the status page to a browser that has no certificate. */
@Command(
    name = "page",
    description = {
      "Serves the read-only status page on this computer, until you press Ctrl-C.",
      "It asks the managers with your certificate, so your browser needs none."
    })
public final class PageCommand extends RemoteCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "The port on 127.0.0.1. Default: any free one.")
  private int port;

  PageCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.name().orElse("");
    StatusResponse _ = fetchStatus(managers, name); // a mistake shows here, not in the browser
    // Other users of this computer, and scripts of other web pages, cannot guess this path.
    String root = "/" + UUID.randomUUID() + "/";
    StatusPage page = createPage(managers);
    HttpListener server =
        listen(request ->
            request.uri().getPath().startsWith(root)
                ? page.respond(request)
                : HttpPage.Response.empty(HttpURLConnection.HTTP_NOT_FOUND));
    String address =
        "http://127.0.0.1:%d%s%s"
            .formatted(server.address().getPort(), root, name.isEmpty() ? "" : "?" + name);
    // printf would write it in pieces, and a script could read half an address.
    context.out().println(address);
    context.out().flush();
    context.printMessage("open this address in your browser; Ctrl-C ends the page");
    new Semaphore(0).acquireUninterruptibly();
  }

  private HttpListener listen(HttpPage page) {
    try {
      return HttpPort.openToAll(
          new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), Optional.empty(), page);
    } catch (IOException | IllegalArgumentException e) {
      throw new CommandFailure(
          Exit.USAGE,
          "port %d cannot be used (%s); choose another one with --port"
              .formatted(port, e.getMessage()));
    }
  }

  /** Returns the status page, with the answers of these managers. */
  public static StatusPage createPage(ManagerClient managers) {
    return new StatusPage(
        "",
        name -> fetchStatusOrAll(managers, name),
        name ->
            managers.query(operator ->
                operator.history(HistoryRequest.newBuilder().setCluster(name).build())));
  }

  private static StatusResponse fetchStatusOrAll(ManagerClient managers, String cluster) {
    try {
      return fetchStatus(managers, cluster);
    } catch (CommandFailure e) {
      if (cluster.isEmpty() || e.exit() != Exit.FAILED) {
        throw e;
      }
      return fetchStatus(managers, ""); // the cluster may have been deleted
    }
  }

  private static StatusResponse fetchStatus(ManagerClient managers, String cluster) {
    return managers.queryLeader(operator ->
        operator.status(StatusRequest.newBuilder().setCluster(cluster).setSummarize(true).build()));
  }
}
