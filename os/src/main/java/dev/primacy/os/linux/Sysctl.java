package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads the kernel's parameters.
 *
 * @param root the directory that holds them
 */
public record Sysctl(Path root) {

  public static final Sysctl HOST = new Sysctl(Path.of("/proc/sys"));

  /** Returns the host's name, without asking DNS. */
  public String readHostName() throws IOException {
    return read("kernel/hostname");
  }

  /** Returns a text that changes at each boot; an empty one if the host hides it. */
  public String readBootId() throws IOException {
    try {
      return read("kernel/random/boot_id");
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  /** Whether a socket may listen on an IPv4 address that the host does not have. */
  public boolean allowsNonlocalBind() throws IOException {
    return read("net/ipv4/ip_nonlocal_bind").equals("1");
  }

  /** Returns how many huge pages the kernel may add on demand. */
  long readOvercommitHugePages() throws IOException {
    String name = "vm/nr_overcommit_hugepages";
    return Files.exists(root.resolve(name)) ? Long.parseLong(read(name)) : 0;
  }

  // The kernel returns a numeric value only to the first read call, so the read must be buffered.
  private String read(String name) throws IOException {
    return String.join("\n", Files.readAllLines(root.resolve(name))).strip();
  }
}
