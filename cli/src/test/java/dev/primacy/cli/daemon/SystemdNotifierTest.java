package dev.primacy.cli.daemon;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.linux.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemdNotifierTest {

  private static final long SECOND = 1_000_000_000;

  @TempDir private Path directory;

  private final List<String> messages = new ArrayList<>();
  private final AtomicLong now = new AtomicLong(-5);

  @Test
  void aProcessIsReadyWhenAllItsLoopsWork() {
    SystemdNotifier systemd = new SystemdNotifier(2, messages::add, now::get);
    systemd.createLoopHeartbeat(0).run();
    systemd.createLoopHeartbeat(0).run();
    assertThat(messages).isEmpty();
    systemd.createLoopHeartbeat(1).run();
    assertThat(messages).containsExactly("READY=1");
  }

  @Test
  void oneHangingLoopEndsTheMessages() {
    SystemdNotifier systemd = new SystemdNotifier(2, messages::add, now::get);
    for (int i = 0; i < 4; i++) {
      systemd.createLoopHeartbeat(0).run();
      systemd.createLoopHeartbeat(1).run();
      now.addAndGet(SECOND / 2);
    }
    assertThat(messages).containsExactly("READY=1", "WATCHDOG=1");
    for (int i = 0; i < 10; i++) {
      systemd.createLoopHeartbeat(0).run();
      now.addAndGet(SECOND);
    }
    // The second loop turned once more since the last message.
    assertThat(messages).containsExactly("READY=1", "WATCHDOG=1", "WATCHDOG=1");
  }

  @Test
  void systemdReceivesTheMessage() throws Throwable {
    for (String path : List.of(directory.resolve("notify").toString(), "@primacy-" + now)) {
      int socket = Receiver.bind(path);
      try {
        SystemdNotifier.createSocketSender(Map.of("NOTIFY_SOCKET", path)).accept("READY=1");
        assertThat(Receiver.receive(socket)).isEqualTo("READY=1");
      } finally {
        Libc.close(socket);
      }
    }
  }

  @Test
  void withoutSystemdNothingIsSent() {
    SystemdNotifier.createSocketSender(Map.of()).accept("READY=1");
    assertThat(Libc.sendDatagram(directory.resolve("missing").toString(), "READY=1")).isFalse();
  }

  /** The end of systemd. The JDK has no datagram sockets for Unix paths. */
  @SuppressWarnings("restricted") // native access is granted on the command line
  private static final class Receiver {
    private static final int DATAGRAM = 2;
    private static final short UNIX = 1;
    private static final int AT_ONCE = 0x40;

    static int bind(String path) throws Throwable {
      int socket =
          (int)
              function("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT))
                  .invokeExact((int) UNIX, DATAGRAM, 0);
      try (Arena arena = Arena.ofConfined()) {
        byte[] name = path.replace('@', '\0').getBytes(StandardCharsets.UTF_8);
        MemorySegment address = arena.allocate(Short.BYTES + name.length);
        address.set(JAVA_SHORT, 0, UNIX);
        MemorySegment.copy(name, 0, address, JAVA_BYTE, Short.BYTES, name.length);
        int bound =
            (int)
                function("bind", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT))
                    .invokeExact(socket, address, (int) address.byteSize());
        assertThat(bound).isZero();
      }
      return socket;
    }

    static String receive(int socket) throws Throwable {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment text = arena.allocate(100);
        long length =
            (long)
                function(
                        "recv",
                        FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT))
                    .invokeExact(socket, text, text.byteSize(), AT_ONCE);
        assertThat(length).as("something has arrived").isPositive();
        return new String(text.asSlice(0, length).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
      }
    }

    private static MethodHandle function(String name, FunctionDescriptor type) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
    }
  }
}
