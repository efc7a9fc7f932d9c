package dev.primacy.agent.local;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Starts each test after a failover: {@code a} was killed, and {@code b} is primary since. */
public abstract class RejoinFixture {

  public DivergedServers parted;
  public TestServer a;
  public TestServer b;

  @BeforeEach
  void begin() throws Exception {
    parted = new DivergedServers();
    a = parted.a;
    b = parted.b;
  }

  @AfterEach
  void end() throws IOException {
    parted.close();
  }
}
