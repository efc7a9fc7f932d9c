package dev.primacy.replication;

import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ServerFinding;
import dev.primacy.core.node.ServerFinding.Kind;
import dev.primacy.core.node.ServerSettings;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.ClientRulesFile;
import dev.primacy.postgres.ConfigurationFiles;
import dev.primacy.postgres.DebianCluster;
import dev.primacy.postgres.HostOwnedFiles;
import dev.primacy.postgres.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.SettingsReview;
import dev.primacy.postgres.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies changes of this host's configuration file to the running server, by reloads and never by
 * a restart, and finds the settings that still differ.
 */
final class HostSettingsWatch {

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  // By then each process has loaded the changed files.
  private static final Duration AFTER_RELOAD = Duration.ofMillis(300);

  private final LocalInstance instance;
  private final ChangedBack changedBack;
  private final ClientRulesFile rules = new ClientRulesFile();
  private ServerSettings known = ServerSettings.UNKNOWN;
  private List<ServerFinding> slots = List.of();
  private List<ServerFinding> connections = List.of();
  private List<ServerFinding> otherStarters = List.of();
  private List<ServerFinding> obstacles = List.of();
  private long knownOf;
  private @Nullable LocalServerSettings loaded;
  private Deadline next = Deadline.in(Duration.ZERO);
  private volatile Optional<String> refused = Optional.empty();

  HostSettingsWatch(LocalInstance instance, ChangedBack changedBack) {
    this.instance = instance;
    this.changedBack = changedBack;
  }

  /**
   * Remembers that the host's configuration file was refused when it was read again, to report it.
   * May be called from any thread.
   *
   * @param problem the first problem; empty if the file was accepted
   */
  void refuse(Optional<String> problem) {
    refused = problem;
  }

  /** Brings the running server up to date from time to time, and adds what is known of it. */
  LocalFacts keep(LocalFacts facts) throws SQLException, IOException {
    LocalServerSettings wanted = instance.config();
    if (next.hasPassed() || !wanted.equals(loaded) || knownOf != facts.incarnation()) {
      next = Deadline.in(INTERVAL);
      if (load(wanted)) {
        next = Deadline.in(AFTER_RELOAD);
      }
      known = SettingsReview.read(instance.session(), new HostOwnedFiles(wanted));
      slots = UnreadSlot.review(instance.session(), instance.directory().wal());
      connections = TakenConnections.review(instance.session());
      otherStarters = DebianCluster.review(wanted.dataDir());
      obstacles = ConfigurationFiles.obstacles(wanted);
      loaded = wanted;
      knownOf = facts.incarnation();
    }
    return withKnown(facts);
  }

  /** Adds what the last review has found, if the server still is the same. */
  LocalFacts withKnown(LocalFacts facts) {
    if (knownOf != facts.incarnation() || knownOf == 0) {
      return facts;
    }
    List<ServerFinding> findings = new ArrayList<>(known.findings());
    for (ServerFinding obstacle : obstacles) {
      findings.removeIf(other -> other.name().equals(obstacle.name())); // it may advise a restart
    }
    findings.addAll(obstacles);
    findings.addAll(rules.errors());
    findings.addAll(changedBack.findings());
    findings.addAll(slots);
    findings.addAll(connections);
    findings.addAll(otherStarters);
    refused
        .map(problem -> new ServerFinding(Kind.HOST_FILE_REFUSED, "", "", "", problem))
        .ifPresent(findings::add);
    return facts.with(new ServerSettings(findings, known.limits()));
  }

  /** Writes the host's files, and loads them if one has changed. Returns whether one has. */
  private boolean load(LocalServerSettings wanted) throws SQLException, IOException {
    SuperuserSession session = instance.session();
    HostOwnedFiles files = new HostOwnedFiles(wanted);
    boolean settings = files.refresh();
    boolean clients = rules.refresh(session, wanted);
    boolean changed = settings || clients;
    if (changed) {
      instance.postmaster().ifPresent(postmaster -> postmaster.signal(Libc.SIGHUP));
    }
    return changed;
  }
}
