package dev.primacy.cli.command;

import dev.primacy.cli.config.ClientFile;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The managers that a command calls, and what the client files say about them.
 *
 * @param files only those that name one of these managers, so that no command uses the certificate
 *     or the cluster of another installation
 */
record Installation(List<Address> managers, List<ClientFile> files) {

  /**
   * Returns the installation of these managers. Invalid files are skipped, because the managers are
   * already known.
   */
  static Installation forManagers(
      List<Address> managers, List<Path> places, Map<String, String> environment) {
    List<ClientFile> files = new ArrayList<>();
    for (Path place : places) {
      if (ClientFile.read(place, environment)
              instanceof HostConfiguration.Result.Good<ClientFile>(ClientFile file)
          && !Collections.disjoint(file.managers(), managers)) {
        files.add(file);
      }
    }
    return new Installation(managers, files);
  }

  /** Returns the installation that the first of these files describes. */
  static Installation fromFiles(List<Path> places, Map<String, String> environment) {
    return switch (ClientFile.read(places.getFirst(), environment)) {
      case HostConfiguration.Result.Good<ClientFile>(ClientFile file) ->
          forManagers(file.managers(), places, environment);
      case HostConfiguration.Result.Bad<ClientFile>(var problems) ->
          throw new CommandFailure(
              Exit.CONFIGURATION,
              "cannot find the managers, because the file with their addresses has a problem:\n"
                  + problems.stream().map(Object::toString).collect(Collectors.joining("\n")));
    };
  }

  Optional<String> defaultCluster() {
    return files.stream().findFirst().flatMap(ClientFile::cluster);
  }

  List<Path> certificateDirectories() {
    return files.stream().flatMap(file -> file.certificates().stream()).distinct().toList();
  }
}
