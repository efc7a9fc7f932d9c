package dev.primacy.agent.settings;

import dev.primacy.agent.tls.CertificateChange;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.core.cluster.ClusterConfiguration;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedParameters;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.ParameterCheck;
import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.config.TrialStart;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Finds out what a configuration of the cluster would mean for this node. It changes nothing. */
public record ConfigurationCheck(LocalInstance instance) {

  // The agent passes it on the command line, and repeats it in postgresql.auto.conf.
  private static final String FULL_PAGES = "full_page_writes";

  /** Returns why this node cannot use the configuration. */
  Optional<String> problem(ClusterConfiguration configuration) {
    LocalServerSettings wanted = instance.hostSettings().in(configuration);
    Optional<String> conflict =
        OwnedParameters.conflicts(wanted).stream()
            .findFirst()
            .map(c -> "parameters.%s %s (%s)".formatted(c.parameter(), c.reason(), c.hint()));
    try {
      Optional<String> problem =
          conflict.isPresent() ? conflict : TrialStart.problem(OwnedParameters.removedFrom(wanted));
      return problem.isPresent() ? problem : CertificateChange.problem(instance.config(), wanted);
    } catch (IOException e) {
      return Optional.of(failed(e));
    }
  }

  /** Returns the answer for an operator who wants to change to this configuration. */
  public ConfigurationChecked of(ClusterConfiguration proposed) {
    ConfigurationChecked.Builder answer = ConfigurationChecked.newBuilder();
    Optional<String> problem = problem(proposed);
    try {
      return (problem.isPresent() ? answer.setProblem(problem.get()) : addEffects(proposed, answer))
          .build();
    } catch (IOException e) {
      return answer.setProblem(failed(e)).build();
    }
  }

  private ConfigurationChecked.Builder addEffects(
      ClusterConfiguration proposed, ConfigurationChecked.Builder answer) throws IOException {
    LocalServerSettings host = instance.hostSettings();
    Map<String, String> before = parameters(instance.config().cluster());
    Map<String, String> after = parameters(proposed);
    SortedSet<String> changed = new TreeSet<>(before.keySet());
    changed.addAll(after.keySet());
    changed.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
    Map<String, String> overriding = ConfigurationFiles.overriding(host);
    overriding.remove(FULL_PAGES);
    host.parameters().keySet().forEach(name -> overriding.putIfAbsent(name, "the host's file"));
    ServerTlsSettings.of(host.in(proposed))
        .map(ServerTlsSettings::settings)
        .orElse(Map.of())
        .forEach((name, value) -> {
          if (!value.equals(after.getOrDefault(name, value))) {
            overriding.putIfAbsent(name, "agent.postgres.tls");
          }
        });
    SortedSet<String> needRestart = new TreeSet<>(ParameterCheck.readAtStart(host.binDir()));
    needRestart.add(FULL_PAGES);
    needRestart.retainAll(changed);
    if (!needRestart.isEmpty()) {
      runningValues().stream()
          .filter(after.entrySet()::contains)
          .forEach(same -> needRestart.remove(same.getKey()));
    }
    for (String name : changed) {
      if (overriding.containsKey(name)) {
        answer.addOverridden("%s is overridden by %s".formatted(name, overriding.get(name)));
      } else if (needRestart.contains(name)) {
        answer.addNeedsRestart(name);
      }
    }
    return answer;
  }

  /** Returns the parameters as SHOW prints them; none if the server does not answer at once. */
  private List<Map.Entry<String, String>> runningValues() {
    try (SuperuserSession session =
        SuperuserSession.open(instance.config(), instance.config().times().observation())) {
      return session.query(
          "select name, coalesce(current_setting(name), '') from pg_settings",
          row -> Map.entry(row.getString(1), row.getString(2)));
    } catch (SQLException e) {
      return List.of();
    }
  }

  private Map<String, String> parameters(ClusterConfiguration configuration) {
    return OwnedParameters.removedFrom(
            instance.hostSettings().with(Map.of(), List.of()).in(configuration))
        .parameters();
  }

  private static String failed(IOException e) {
    return "PostgreSQL cannot check it: " + e.getMessage();
  }
}
