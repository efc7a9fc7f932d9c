package dev.primacy.benchmarks.applications;

/** What happens to the cluster while the applications run. */
public enum ApplicationFault {
  SWITCHOVER("a switchover"),
  CRASH("PostgreSQL crashes"),
  FORGOTTEN_CONNECTIONS("a firewall forgets all connections"),
  LOST_HOST("the primary's host is lost");

  private final String title;

  ApplicationFault(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }
}
