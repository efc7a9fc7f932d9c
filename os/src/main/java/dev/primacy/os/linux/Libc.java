package dev.primacy.os.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Calls the few system functions that the JDK does not offer: signals, process descriptors, the
 * sync and the inodes of a file system, datagrams to a Unix socket, reads into the page cache, and
 * requests to a device.
 */
@SuppressWarnings("restricted") // only this class needs --enable-native-access
public final class Libc {

  public static final int SIGHUP = 1;
  public static final int SIGINT = 2;
  public static final int SIGQUIT = 3;
  public static final int SIGKILL = 9;
  public static final int SIGUSR1 = 10;
  public static final int SIGUSR2 = 12;
  public static final int SIGTERM = 15;
  public static final int SIGCONT = 18;
  public static final int SIGSTOP = 19;

  public static final int EIO = 5;
  public static final int EROFS = 30;
  public static final int ENOTCONN = 107;
  public static final int ESTALE = 116;
  private static final int MAX_ERROR_LENGTH = 1024;

  private static final long SYS_PIDFD_OPEN = 434; // the same on every architecture
  private static final short POLLIN = 1;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MethodHandle KILL =
      lookUpFunction("kill", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle SIGNAL =
      lookUpFunction("signal", FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS));
  private static final MethodHandle POLL =
      lookUpFunction("poll", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
  private static final MethodHandle CLOSE =
      lookUpFunction("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  // Called by number, because glibc has a function for it only since version 2.36.
  private static final MethodHandle PIDFD_OPEN =
      lookUpFunction(
          "syscall",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT),
          Linker.Option.firstVariadicArg(1));

  private static final MethodHandle OPEN =
      lookUpFunction(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle SYNCFS =
      lookUpFunction("syncfs", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
  private static final int READ_ONLY = 0;

  private static final MethodHandle SOCKET =
      lookUpFunction("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle SENDTO =
      lookUpFunction(
          "sendto",
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT));
  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM_CLOEXEC = 2 | 0x80000;
  private static final int MSG_DONTWAIT = 0x40;

  private static final int WRITE_ONLY_CLOEXEC = 1 | 0x80000;

  /** Linked at first use, because most processes open no device. */
  private static final class Device {
    static final MethodHandle STRERROR =
        lookUpFunction("strerror", FunctionDescriptor.of(ADDRESS, JAVA_INT));
    static final MethodHandle WRITE =
        lookUpFunction("write", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG));
    static final MethodHandle IOCTL =
        lookUpFunction(
            "ioctl",
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
            Linker.Option.firstVariadicArg(2));
  }

  /** Linked at first use, because only a standby with much data needs it. */
  private static final class Memory {
    static final int WILL_NEED = 3;
    static final MethodHandle MADVISE =
        lookUpFunction("madvise", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
  }

  /** Linked at first use, because commands measure no disk. */
  private static final class Inodes {
    // In struct statvfs of 64-bit Linux, counted in longs.
    static final int LENGTH = 14;
    static final int TOTAL = 5;
    static final int AVAILABLE = 7;
    static final MethodHandle STATVFS =
        lookUpFunction("statvfs", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
  }

  private Libc() {}

  /** Sends a signal. Returns false if the process does not exist or belongs to another user. */
  public static boolean kill(int pid, int signal) {
    if (pid <= 1) {
      throw new IllegalArgumentException("no single process: " + pid);
    }
    return (int) call(KILL, pid, signal) == 0;
  }

  /** Kills all processes of the group that this process leads. */
  public static void killGroup(int leader) {
    signalGroup(leader, SIGKILL);
  }

  /** Signals all processes of the group that this process leads. Returns false if there is none. */
  public static boolean signalGroup(int leader, int signal) {
    if (leader <= 1) {
      throw new IllegalArgumentException("no process group: " + leader);
    }
    return (int) call(KILL, -leader, signal) == 0;
  }

  /**
   * Makes this process react to a signal again. After {@code nohup} it ignores SIGHUP, and Java
   * then accepts no handler for it.
   */
  public static void stopIgnoring(int signal) {
    call(SIGNAL, signal, MemorySegment.NULL);
  }

  /** Returns the system's text for an error number. */
  public static String describeError(int number) {
    return ((MemorySegment) call(Device.STRERROR, number))
        .reinterpret(MAX_ERROR_LENGTH)
        .getString(0);
  }

  /** Returns how many files can still be created; empty if the file system names no limit. */
  public static OptionalLong countFreeInodes(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment values = arena.allocate(JAVA_LONG, Inodes.LENGTH);
      return (int) call(Inodes.STATVFS, arena.allocateFrom(path.toString()), values) == 0
              && values.getAtIndex(JAVA_LONG, Inodes.TOTAL) > 0
          ? OptionalLong.of(values.getAtIndex(JAVA_LONG, Inodes.AVAILABLE))
          : OptionalLong.empty();
    }
  }

  /**
   * Opens a descriptor that becomes readable when the process ends; empty if the system does not
   * support it.
   */
  public static OptionalInt openPidfd(int pid) {
    long descriptor = (long) call(PIDFD_OPEN, SYS_PIDFD_OPEN, pid, 0);
    return descriptor < 0 ? OptionalInt.empty() : OptionalInt.of(Math.toIntExact(descriptor));
  }

  /** Blocks until {@code descriptor} is readable. Returns false after the timeout. */
  public static boolean awaitReadable(int descriptor, int timeoutMillis) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment poll = arena.allocate(8);
      poll.set(JAVA_INT, 0, descriptor);
      poll.set(JAVA_SHORT, 4, POLLIN);
      return (int) call(POLL, poll, 1L, timeoutMillis) > 0;
    }
  }

  /** Opens a device for writing; empty on failure. */
  static OptionalInt openDevice(Path device) {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = (int) call(OPEN, arena.allocateFrom(device.toString()), WRITE_ONLY_CLOEXEC);
      return descriptor < 0 ? OptionalInt.empty() : OptionalInt.of(descriptor);
    }
  }

  /** Writes one byte. Returns false on failure. */
  static boolean write(int descriptor, byte value) {
    try (Arena arena = Arena.ofConfined()) {
      return (long) call(Device.WRITE, descriptor, arena.allocateFrom(JAVA_BYTE, value), 1L) == 1;
    }
  }

  /**
   * Sends a request whose argument begins with a number. Returns that number as the driver has left
   * it; empty on failure.
   */
  static OptionalInt ioctl(int descriptor, long request, int number) {
    try (Arena arena = Arena.ofConfined()) {
      long size = (request >> 16) & 0x3fff; // a request contains the size of its argument
      MemorySegment argument = arena.allocate(size, Integer.BYTES);
      argument.set(JAVA_INT, 0, number);
      return (int) call(Device.IOCTL, descriptor, request, argument) == 0
          ? OptionalInt.of(argument.get(JAVA_INT, 0))
          : OptionalInt.empty();
    }
  }

  /** Asks the kernel to read exactly this part of a mapped file, and does not wait for it. */
  public static void prefetch(MemorySegment mapped) {
    call(Memory.MADVISE, mapped, mapped.byteSize(), Memory.WILL_NEED);
  }

  public static void close(int descriptor) {
    call(CLOSE, descriptor);
  }

  /**
   * Writes all cached changes of the file system of {@code path} to disk. Returns false on failure.
   */
  public static boolean syncFileSystem(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = (int) call(OPEN, arena.allocateFrom(path.toString()), READ_ONLY);
      if (descriptor < 0) {
        return false;
      }
      boolean synced = (int) call(SYNCFS, descriptor) == 0;
      close(descriptor);
      return synced;
    }
  }

  /**
   * Sends a datagram to a Unix socket, without waiting. Returns false on failure.
   *
   * @param socket its path; a leading {@code @} stands for the abstract namespace
   */
  public static boolean sendDatagram(String socket, String text) {
    int descriptor = (int) call(SOCKET, (int) AF_UNIX, SOCK_DGRAM_CLOEXEC, 0);
    if (descriptor < 0) {
      return false;
    }
    try (Arena arena = Arena.ofConfined()) {
      byte[] path = socket.getBytes(StandardCharsets.UTF_8);
      if (path[0] == '@') {
        path[0] = 0;
      }
      MemorySegment address = arena.allocate(Short.BYTES + path.length);
      address.set(JAVA_SHORT, 0, AF_UNIX);
      MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
      MemorySegment message = arena.allocateFrom(text);
      long length = message.byteSize() - 1; // without the final zero
      int addressLength = (int) address.byteSize();
      return (long) call(SENDTO, descriptor, message, length, MSG_DONTWAIT, address, addressLength)
          == length;
    } finally {
      close(descriptor);
    }
  }

  private static MethodHandle lookUpFunction(
      String name, FunctionDescriptor descriptor, Linker.Option... options) {
    return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), descriptor, options);
  }

  private static Object call(MethodHandle function, Object... arguments) {
    try {
      return function.invokeWithArguments(arguments);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("a C function cannot throw", e);
    }
  }
}
