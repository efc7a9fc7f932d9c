package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.postgresql.util.GT;
import org.postgresql.util.HostSpec;

final class HostJavaOptionsTest {

  @Test
  void neitherTheLanguageNorAProxyAffectsTheProgram() throws IOException {
    try (Socket deadProxy = new Socket()) {
      deadProxy.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      List<String> command =
          List.of(
              ProcessHandle.current().info().command().orElseThrow(),
              "-Duser.language=de",
              "-Duser.language.format=fa",
              "-DsocksProxyHost=127.0.0.1",
              "-DsocksProxyPort=" + deadProxy.getLocalPort(),
              "-DsocksNonProxyHosts=",
              "-cp",
              System.getProperty("java.class.path"),
              Program.class.getName());
      assertThat(ProgramRunner.run(command, "", Duration.ofMinutes(2)).output())
          .contains(
              "12 1.5", "The server does not support SSL.", "resolves: true", "connects: true");
    }
  }

  /** Runs a command, and then shows how the process behaves. */
  static final class Program {
    public static void main(String[] arguments) {
      Runtime.getRuntime().addShutdownHook(new Thread(Program::printBehaviour));
      Main.main(new String[] {"version"});
    }

    private static void printBehaviour() {
      System.out.println("%d %.1f".formatted(12, 1.5));
      System.out.println(GT.tr("The server does not support SSL."));
      System.out.println("resolves: " + new HostSpec("db.invalid", 1).shouldResolve());
      try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
          Socket socket = new Socket()) {
        socket.connect(server.getLocalSocketAddress());
        System.out.println("connects: " + socket.isConnected());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
