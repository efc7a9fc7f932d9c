package dev.primacy.agent.server.settings;

import dev.primacy.postgres.datadir.AutoConf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Decides, without any I/O, what brings Primacy's own settings of a running server back. */
final class SettingsPlan {
  /**
   * What was read from the server.
   *
   * @param mayBeUnloaded whether it may run with other constants than its file has
   */
  record Facts(AutoConf file, boolean standby, boolean mayBeUnloaded) {}

  /**
   * What the file should say.
   *
   * @param rule a standby's sentinels, or the settings of a primary's proven durability rule
   */
  record Wanted(Map<String, String> constants, Map<String, String> rule) {}

  /** One step of the plan. */
  sealed interface Step {}

  /** Tells the operator that a value which was set by hand is reverted. */
  record Report(String name, String needed, String byHand) implements Step {}

  /**
   * Forgets that the primary's rule is loaded. Writing it back is not enough, because some
   * processes may have used the changed one. The controller then loads and proves it again.
   */
  record DropProof() implements Step {}

  /** Writes the settings, and loads them. */
  record Write(Map<String, String> settings) implements Step {}

  /** Loads a file that is right already. */
  record Reload() implements Step {}

  private SettingsPlan() {}

  /** Returns the steps in their order. Those that can fail come last. */
  static List<Step> compute(Facts facts, Wanted wanted) {
    List<Step> steps = new ArrayList<>();
    Map<String, String> settings = new TreeMap<>(wanted.constants());
    settings.forEach((name, value) ->
        facts
            .file()
            .getValue(name)
            .filter(byHand -> !byHand.equals(value))
            .ifPresent(byHand -> steps.add(new Report(name, value, byHand))));
    if (facts.standby()) {
      settings.putAll(wanted.rule());
    } else if (!contains(facts.file(), wanted.rule())) {
      steps.add(new DropProof());
    }
    if (!contains(facts.file(), settings)) {
      steps.add(new Write(settings));
    } else if (facts.mayBeUnloaded()) {
      steps.add(new Reload());
    }
    return steps;
  }

  private static boolean contains(AutoConf file, Map<String, String> settings) {
    return settings.entrySet().stream()
        .allMatch(setting ->
            file.getValue(setting.getKey()).filter(setting.getValue()::equals).isPresent());
  }
}
