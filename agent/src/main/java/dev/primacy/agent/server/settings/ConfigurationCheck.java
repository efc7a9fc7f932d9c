package dev.primacy.agent.server.settings;

import dev.primacy.agent.server.tls.CertificateChange;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.config.SettingsByRole;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedParameters;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.DefaultClientRule;
import dev.primacy.postgres.config.ParameterCheck;
import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.config.ShadowedRules;
import dev.primacy.postgres.config.TrialStart;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds out what a changed configuration would mean for this node. It changes nothing. */
public record ConfigurationCheck(LocalInstance instance) {

  // The agent passes this setting on the command line, and repeats it in postgresql.auto.conf.
  private static final String FULL_PAGES = "full_page_writes";

  /** Returns why this node cannot use the configuration. */
  List<String> findProblems(ClusterConfiguration configuration) {
    return findProblems(instance.hostSettings(), configuration);
  }

  private List<String> findProblems(LocalServerSettings host, ClusterConfiguration configuration) {
    SettingsByRole byRole = configuration.postgres().byRole();
    return listRoles(configuration)
        .flatMap(role ->
            Stream.concat(
                    findProblems(host.withClusterConfiguration(configuration, role)).stream(),
                    findRestarts(byRole.getParameters(role).keySet()))
                .map(problem -> addRole(problem, role, byRole)))
        .distinct()
        .toList();
  }

  /** One role stands for both if they have the same settings. */
  private static Stream<ServerRole> listRoles(ClusterConfiguration... configurations) {
    return Stream.of(configurations).allMatch(each -> each.postgres().byRole().isEmpty())
        ? Stream.of(ServerRole.STANDBY)
        : Stream.of(ServerRole.values());
  }

  /**
   * A promotion does not restart the server. Only a running one knows its extensions' parameters.
   */
  private Stream<String> findRestarts(Set<String> ofRole) {
    if (ofRole.isEmpty()) {
      return Stream.empty();
    }
    try {
      return Stream.concat(
              ParameterCheck.readAtStart(instance.config().binDir()).stream(),
              query(
                  "select lower(name) from pg_settings where context = 'postmaster'",
                  row -> row.getString(1))
                  .stream())
          .filter(ofRole::contains)
          .map(
              "parameters.%1$s: needs a restart, so it cannot depend on the role; write it as parameters.%1$s"
                  ::formatted);
    } catch (IOException e) {
      return Stream.of(describeFailure(e));
    }
  }

  /** Lets a problem begin with the key that the operator has written. */
  private static String addRole(String problem, ServerRole role, SettingsByRole byRole) {
    String key = problem.split(":", 2)[0];
    String section = key.split("\\.", 2)[0];
    boolean isOfRole =
        switch (section) {
          case "parameters" ->
              byRole.getParameters(role).containsKey(key.replaceFirst(".*?\\.", ""));
          case "hba" -> !byRole.getHba(role).isEmpty();
          case "ident" -> !byRole.getIdent(role).isEmpty();
          default -> false;
        };
    return isOfRole ? role.qualify(section) + problem.substring(section.length()) : problem;
  }

  /**
   * Returns why this node cannot use the parameters of a changed host's file. If they are as
   * before, no other fault of the host holds up new tags or certificates.
   */
  public List<String> findHostFileProblems(LocalServerSettings changed) {
    LocalServerSettings host = instance.hostSettings();
    return changed.parameters().equals(host.parameters())
        ? List.of()
        : findProblems(host.withReloadable(changed), instance.config().cluster());
  }

  private List<String> findProblems(LocalServerSettings wanted) {
    try {
      List<String> problems =
          new ArrayList<>(
              TrialStart.findProblems(
                  OwnedParameters.removeFrom(wanted), OwnedParameters.findConflicts(wanted)));
      if (problems.stream().noneMatch(problem -> problem.startsWith("parameters.ssl"))) {
        CertificateChange.findProblem(instance.config(), wanted).ifPresent(problems::add);
      }
      return List.copyOf(problems);
    } catch (IOException e) {
      return List.of(describeFailure(e));
    }
  }

  /** Returns the answer for an operator who wants to change to this configuration. */
  public ConfigurationChecked check(ClusterConfiguration proposed) {
    var answer = ConfigurationChecked.newBuilder().addAllProblems(findProblems(proposed));
    try {
      answer.setLosesDefaultRule(losesDefaultRule(proposed));
      for (ServerRole role : listRoles(instance.config().cluster(), proposed).toList()) {
        answer.addAllProblems(checkOverriddenValues(proposed, role));
        if (answer.getProblemsCount() == 0) {
          addEffects(proposed, role, answer);
        }
      }
      return removeRepetitions(answer.build());
    } catch (IOException e) {
      return answer.addProblems(describeFailure(e)).build();
    }
  }

  private static ConfigurationChecked removeRepetitions(ConfigurationChecked answer) {
    return answer.toBuilder()
        .clearProblems()
        .addAllProblems(new LinkedHashSet<>(answer.getProblemsList()))
        .clearOverridden()
        .addAllOverridden(new LinkedHashSet<>(answer.getOverriddenList()))
        .clearNeedsRestart()
        .addAllNeedsRestart(new LinkedHashSet<>(answer.getNeedsRestartList()))
        .build();
  }

  /** A host with its own rules, or with adopted data, has no default rule. */
  private boolean losesDefaultRule(ClusterConfiguration proposed) throws IOException {
    return !proposed.postgres().resolveFor(ServerRole.PRIMARY).hba().isEmpty()
        && DurableFiles.read(instance.config().hbaFile())
            .orElse("")
            .lines()
            .anyMatch(DefaultClientRule::matches);
  }

  /**
   * Checks the new values that the host's file hides from the trial start, because the next host
   * would get them. A host may override a locale because it lacks it.
   */
  private List<String> checkOverriddenValues(ClusterConfiguration proposed, ServerRole role)
      throws IOException {
    LocalServerSettings host = instance.hostSettings();
    Map<String, String> hidden = new TreeMap<>(resolveParameters(proposed, role));
    resolveParameters(instance.config().cluster(), role).forEach(hidden::remove);
    hidden
        .keySet()
        .removeIf(name -> !host.parameters().containsKey(name) || name.startsWith("lc_"));
    return ParameterCheck.findRefusals(host.binDir(), hidden).stream()
        .map(r -> "parameters.%s: %s; %s".formatted(r.parameter(), r.reason(), r.hint()))
        .toList();
  }

  private void addEffects(
      ClusterConfiguration proposed, ServerRole role, ConfigurationChecked.Builder answer)
      throws IOException {
    LocalServerSettings host = instance.hostSettings();
    Map<String, String> before = resolveParameters(instance.config().cluster(), role);
    Map<String, String> after = resolveParameters(proposed, role);
    SortedSet<String> changed = new TreeSet<>(before.keySet());
    changed.addAll(after.keySet());
    changed.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
    Map<String, String> overriding = ConfigurationFiles.findOverrides(host);
    overriding.remove(FULL_PAGES);
    host.parameters().keySet().forEach(name -> overriding.putIfAbsent(name, "the host's file"));
    ServerTlsSettings.of(host.withClusterConfiguration(proposed))
        .map(ServerTlsSettings::buildSettings)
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
      // Without a configured value, the agent switches full pages on, whatever the files say.
      Map<String, String> next = new TreeMap<>(after);
      next.putIfAbsent(FULL_PAGES, "on");
      for (var running : readRunningValues()) {
        String name = running.getKey();
        if (needRestart.contains(name)
            && running
                .getValue()
                .equals(ParameterCheck.computeValue(host.with(next, host.hba()), name))) {
          needRestart.remove(name);
        }
      }
    }
    for (String name : changed) {
      if (overriding.containsKey(name)) {
        answer.addOverridden("%s is overridden by %s".formatted(name, overriding.get(name)));
      } else if (needRestart.contains(name)) {
        answer.addNeedsRestart(name);
      }
    }
    LocalServerSettings wanted = host.withClusterConfiguration(proposed, role);
    for (String name : List.of("archive_command", "archive_library")) {
      if (changed.contains(name)
          && !after.getOrDefault(name, "").isEmpty()
          && ParameterCheck.computeValue(wanted, "archive_mode").equals("off")) {
        answer.addOverridden(name + " has no effect while archive_mode is off");
      }
    }
    if (!wanted
        .hba()
        .equals(host.withClusterConfiguration(instance.config().cluster(), role).hba())) {
      ShadowedRules.review(wanted).forEach(rule -> answer.addOverridden(rule.getCause()));
    }
  }

  /**
   * Returns the parameters in force; none if the server does not answer at once. One that
   * PostgreSQL has computed also occurs with its default, such as -1.
   */
  private List<Map.Entry<String, String>> readRunningValues() {
    return query(
        "select name, coalesce(reset_val, '') from pg_settings union"
            + " select name, coalesce(boot_val, '') from pg_settings where source = 'default'",
        row -> Map.entry(row.getString(1), row.getString(2)));
  }

  private <T> List<T> query(String sql, SuperuserSession.Reader<T> reader) {
    try (SuperuserSession session =
        SuperuserSession.open(instance.config(), instance.config().times().observation())) {
      return session.query(sql, reader);
    } catch (SQLException e) {
      return List.of();
    }
  }

  private Map<String, String> resolveParameters(
      ClusterConfiguration configuration, ServerRole role) {
    return OwnedParameters.removeFrom(
            instance
                .hostSettings()
                .with(Map.of(), List.of())
                .withClusterConfiguration(configuration, role))
        .parameters();
  }

  private static String describeFailure(IOException e) {
    return "PostgreSQL cannot check it: " + e.getMessage();
  }
}
