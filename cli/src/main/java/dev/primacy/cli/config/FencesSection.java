package dev.primacy.cli.config;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.units.Units;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.manager.config.ManagerSettings.Fence;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads the fence commands from {@code manager.fences} of a host's configuration file. */
final class FencesSection {

  private static final SettingType<Duration> TIMEOUT =
      new SettingType<>(
          "write a duration from 1s to 10min",
          FenceCommand.DEFAULT_TIMEOUT,
          text -> Units.parseTime(text).filter(t -> t.toSeconds() >= 1 && t.toSeconds() <= 600));

  private FencesSection() {}

  static List<Fence> read(Section manager) {
    List<Fence> fences = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (Section entry : manager.listSections("fences")) {
      Fence fence =
          new Fence(
              new ClusterId(entry.readRequired("cluster", SettingType.NAME)),
              new NodeId(entry.readRequired("node", SettingType.NAME)),
              readCommand(entry));
      if (!seen.add(fence.cluster() + "/" + fence.node())) {
        entry.reportProblem("node", "has a fence command already", "keep one for each node");
      }
      entry.reportUnknownKeys();
      fences.add(fence);
    }
    return fences;
  }

  /** A missing program or file must not keep a manager from starting; {@code check} shows it. */
  private static FenceCommand readCommand(Section entry) {
    Optional<Path> secrets = entry.readIfPresent("secrets_file", SettingType.PATH);
    return new FenceCommand(
        entry.readRequired("program", SettingType.PATH),
        entry.findSection("options").map(FencesSection::readOptions).orElseGet(TreeMap::new),
        secrets,
        entry.readOptional("timeout", TIMEOUT, FenceCommand.DEFAULT_TIMEOUT));
  }

  private static SortedMap<String, String> readOptions(Section given) {
    SortedMap<String, String> options = new TreeMap<>();
    for (String name : given.listKeys()) {
      String value = given.readRequired(name, SettingType.TEXT);
      options.put(name, value);
      if (name.equals("password") || name.equals("passwd")) {
        given.reportProblem(name, "could be read by the agent's user", "move it to a secrets_file");
      } else if (!FenceCommand.isOption(name + "=" + value)) {
        given.reportProblem(
            name,
            "cannot be passed to the program",
            "write one line, and leave the action to the manager");
      }
    }
    return options;
  }
}
