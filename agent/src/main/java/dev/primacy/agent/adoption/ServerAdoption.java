package dev.primacy.agent.adoption;

import dev.primacy.agent.adoption.othertools.OtherFailoverTools;
import dev.primacy.agent.server.settings.ReceivedConfiguration;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans the adoption of this node's server, and carries out its first step: additions that leave
 * replication as it is. Each attempt plans again, so it continues an interrupted one.
 *
 * @param node this node's name
 * @param nodes the names of all nodes
 */
public record ServerAdoption(
    LocalInstance instance, ReceivedConfiguration configuration, String node, Set<String> nodes) {
  private static final Logger LOGGER = LoggerFactory.getLogger(ServerAdoption.class);
  private static final Duration PLAN_QUERY_TIMEOUT = Duration.ofSeconds(10);

  /** Changes nothing, and may be called from any thread. */
  public NodeAdoptionPlan describePlan(PlanAdoption question) {
    AdoptionPlan plan = new AdoptionPlan();
    Optional<Address> upstream =
        question.getPrimary().equals(node)
            ? Optional.empty()
            : Address.parse(question.getPrimaryAddress());
    try {
      planConfiguration(plan);
      if (question.getDiscard()
          || !(instance.directory().inspectContents() instanceof DataDirectory.Contents.Data)) {
        planClone(plan, upstream);
      } else {
        try (SuperuserSession session = logIn(plan, PLAN_QUERY_TIMEOUT)) {
          if (session != null) {
            planServerSteps(
                plan,
                session,
                upstream,
                question.getStandbyCluster(),
                Deadline.after(PLAN_QUERY_TIMEOUT));
          }
        }
        planHostSteps(plan);
      }
    } catch (IOException | SQLException e) {
      plan.addObstacle(
          "the agent cannot examine its server: " + FailureText.describe(e),
          "remove the cause, and try again");
    }
    return plan.describe();
  }

  /** The token comes last, because it tells the managers that this node is ready. */
  public EffectOutcome takeOver(LocalEffect.TakeOver effect, Deadline deadline)
      throws IOException, SQLException {
    AdoptionPlan plan = new AdoptionPlan();
    planConfiguration(plan);
    try (SuperuserSession session = logIn(plan, instance.config().times().bootstrap())) {
      if (session == null || isPrimary(session) != effect.isForPrimary()) {
        plan.addObstacle(
            "PostgreSQL has stopped, or has changed its role", "type primacy adopt again");
      } else {
        planServerSteps(
            plan,
            session,
            effect.upstream().flatMap(Address::parse),
            effect.standbyCluster(),
            deadline);
      }
      planHostSteps(plan);
      return plan.execute(deadline)
          .then(() -> {
            DurableFiles.delete(observedMarkerFile());
            instance.directory().writeToken(effect.token());
            return EffectOutcome.DONE;
          });
    }
  }

  /** Notes that this host is observed. Its next clone is then part of an adoption. */
  public void recordObserved() {
    try {
      DurableFiles.writeIfChanged(observedMarkerFile(), "");
    } catch (IOException e) {
      LOGGER.debug("the agent tries again on the managers' next order", e);
    }
  }

  /** Takes over a host whose data are missing or discarded. Does nothing before any other clone. */
  public EffectOutcome takeOverBeforeClone(LocalEffect.Clone effect, Deadline deadline)
      throws IOException, SQLException {
    if (Files.notExists(observedMarkerFile())) {
      return EffectOutcome.DONE;
    }
    AdoptionPlan plan = new AdoptionPlan();
    planClone(plan, Address.parse(effect.source()));
    return plan.execute(deadline)
        .then(() -> {
          DurableFiles.delete(observedMarkerFile());
          return EffectOutcome.DONE;
        });
  }

  private Path observedMarkerFile() {
    return AgentFile.OBSERVED.pathIn(instance.config());
  }

  private void planConfiguration(AdoptionPlan plan) {
    Optional<String> problem = configuration.awaitCheck();
    if (problem.isPresent()) {
      plan.addObstacle(problem.get(), "correct it with: primacy config edit");
    } else if (!instance.config().hasClusterConfiguration()) {
      plan.addObstacle(
          "the agent has not received the cluster's configuration yet", "try again in a moment");
    }
  }

  /** Plans what every host needs, also one whose data are missing or discarded. It only reads. */
  private void planHostSteps(AdoptionPlan plan) throws IOException {
    LocalServerSettings config = instance.config();
    OtherFailoverTools tools = new OtherFailoverTools(config.dataDir());
    tools.find().forEach(tool -> plan.addObstacle(tool.problem(), tool.remedy()));
    tools.describeManualCheck().ifPresent(plan::addNote);
    DiskStep.addToPlan(config, plan);
    SystemdStep.addToPlan(config, plan);
    EnvironmentStep.addToPlan(config.dataDir(), plan);
  }

  private void planClone(AdoptionPlan plan, Optional<Address> primary) throws IOException {
    LocalServerSettings config = instance.config();
    if (primary.isPresent()) {
      new ReplicationTls(config, plan).addForClone(primary.get());
    }
    for (Path file : List.of(config.configFile(), config.hbaFile())) {
      if (Files.exists(file)) {
        plan.addNote(
            "the clone keeps this host's %s; compare it with the primary's".formatted(file));
      }
    }
    planHostSteps(plan);
  }

  private @Nullable SuperuserSession logIn(AdoptionPlan plan, Duration answer)
      throws IOException, SQLException {
    LocalServerSettings config = instance.config();
    if (!new HostFileMatch(config, plan)
        .checkProcess(Postmaster.of(config.dataDir()).filter(Postmaster::isAlive))) {
      return null;
    }
    try {
      return SuperuserSession.open(config, answer);
    } catch (SQLException e) {
      // A refused login, a request for a password, or a setting that only a superuser may make.
      if (!String.valueOf(e.getSQLState()).matches("28...|08004|42501")) {
        throw e;
      }
      plan.addObstacle(
          "the agent cannot log in as the superuser %s (%s)"
              .formatted(config.admin().user(), e.getMessage()),
          "check agent.postgres.admin.user; " + describeHowToAllowLogin(config));
      return null;
    }
  }

  static String describeHowToAllowLogin(LocalServerSettings config) {
    return "put the line 'local all %s peer' at the top of pg_hba.conf, and reload"
        .formatted(config.admin().user());
  }

  private static boolean isPrimary(SuperuserSession session) throws SQLException {
    return session.queryOne("select not pg_is_in_recovery()", row -> row.getBoolean(1));
  }

  private void planServerSteps(
      AdoptionPlan plan,
      SuperuserSession session,
      Optional<Address> upstream,
      boolean inStandbyCluster,
      Deadline deadline)
      throws IOException, SQLException {
    LocalServerSettings config = instance.config();
    ExistingSettings settings = new ExistingSettings(session, config.dataDir());
    HostFileMatch match = new HostFileMatch(config, plan);
    if (!match.checkPaths(settings)) {
      return;
    }
    ExistingServer server =
        new ExistingServer(
            config,
            session,
            settings,
            isPrimary(session),
            inStandbyCluster,
            upstream,
            node,
            nodes,
            deadline);
    OperatorFiles files = new OperatorFiles(server, plan);
    ReplicationSettings replication = new ReplicationSettings(server, settings, plan);
    ExistingSlots slots = new ExistingSlots(server, plan);
    match.checkAddresses(server, files.findValueAfterReload(HostOwnedFiles.LISTEN));
    new UnloadedEdits(server, plan).check(replication.listHarmlessSettings());

    files.addNote();
    boolean encrypted =
        new ReplicationTls(config, plan)
            .addToPlan(
                server, settings.normalize("ssl", files.findValueAfterReload("ssl")).equals("on"));
    slots.addLimit(files);
    files.addSettings();
    files.addClientRules(encrypted);
    new RoleAndDatabase(server, plan).addToPlan(encrypted);
    slots.addToPlan();
    if (inStandbyCluster) {
      new StreamFromSource(server, plan).check();
    }
    replication.addToPlan(instance);
  }
}
