package dev.primacy.harness;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A network namespace for this process. Neither the process nor its children can reach the
 * machine's own network.
 *
 * <p>New threads inherit the namespace from their creator, so it must be entered before there are
 * any others.
 */
public final class OwnNetwork {

  private static final int CLONE_NEWNET = 0x4000_0000;

  private static boolean entered;

  private OwnNetwork() {}

  /**
   * Returns why this process cannot have its own namespace, and what is missing. Empty if it can.
   */
  public static Optional<String> obstacle() {
    if (!System.getProperty("user.name", "").equals("root")) {
      return Optional.of("network namespaces need root");
    }
    return Stream.of("ip", "nft", "nsenter")
        .filter(program -> ProgramRunner.find(program).isEmpty())
        .findFirst()
        .map(program ->
            "'" + program + "' is missing: apt-get install iproute2 nftables util-linux");
  }

  /** Enters the namespace if that is possible. Returns whether the process is in it. */
  @SuppressWarnings("restricted") // native access is granted on the command line
  public static synchronized boolean enter() {
    if (!entered && obstacle().isEmpty()) {
      Linker linker = Linker.nativeLinker();
      try {
        int result =
            (int)
                linker
                    .downcallHandle(
                        linker.defaultLookup().findOrThrow("unshare"),
                        FunctionDescriptor.of(JAVA_INT, JAVA_INT))
                    .invokeExact(CLONE_NEWNET);
        entered = result == 0;
      } catch (Throwable e) {
        throw new CommandFailure(Exit.FAILED, "cannot enter a network namespace: " + e);
      }
      if (entered) {
        SetupCommand.require(List.of("ip", "link", "set", "lo", "up"), "");
      }
    }
    return entered;
  }
}
