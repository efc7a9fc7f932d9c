package dev.primacy.cli.patroni;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes where the managers run. They take the place of Patroni's DCS. */
record ManagerHosts(PatroniFile file, Remarks remarks) {

  private static final int API_PORT = 7400;
  private static final List<String> EXAMPLES = List.of("m1.example", "m2.example", "m3.example");

  void writeTo(HostImport host, List<String> given) {
    List<String> names = given.isEmpty() ? listDcsHosts() : given;
    List<Address> managers = parseAddresses(names);
    if (managers.size() != names.size() || managers.size() % 2 == 0) {
      throw new CommandFailure(
          Exit.USAGE,
          "nothing was written: --managers needs an odd number of different hosts, as in pg1,pg2,pg3");
    }
    host.file().put("agent.managers", managers.stream().map(Address::toString).toList());
    OptionalInt own =
        IntStream.range(0, managers.size())
            .filter(i -> host.hasHostName(managers.get(i).host()))
            .findFirst();
    if (names.equals(EXAMPLES)) {
      return;
    }
    if (own.isEmpty()) {
      remarks.addDifference(
          "name, connect_address",
          "by these, this host is none of the managers' hosts (%s), so primacy.yaml has no section manager; if it should run one, import again with its name in --managers"
              .formatted(String.join(", ", managers.stream().map(Address::host).toList())));
      return;
    }
    host.file().put("manager.id", "m" + (own.getAsInt() + 1));
    host.file().put("manager.data_dir", "/var/lib/primacy/manager");
    host.file()
        .put(
            "manager.peers",
            IntStream.range(0, managers.size())
                .mapToObj(i -> buildPeer(i + 1, managers.get(i)))
                .toList());
  }

  private static List<Address> parseAddresses(List<String> names) {
    return names.stream()
        .flatMap(
            name -> Address.parse(name).or(() -> Address.parse(name + ":" + API_PORT)).stream())
        .filter(api -> api.port() + 2 <= 0xffff)
        .distinct()
        .toList();
  }

  private static Map<String, String> buildPeer(int number, Address api) {
    Map<String, String> peer = new LinkedHashMap<>();
    peer.put("id", "m" + number);
    peer.put("api", api.toString());
    peer.put("raft", new Address(api.host(), api.port() + 1).toString());
    peer.put("http", new Address(api.host(), api.port() + 2).toString());
    return peer;
  }

  /** Sorted, because all hosts must give the managers the same names. */
  private List<String> listDcsHosts() {
    List<Address> hosts =
        parseAddresses(
            Stream.of(
                    "etcd.hosts",
                    "etcd3.hosts",
                    "zookeeper.hosts",
                    "raft.self_addr",
                    "raft.partner_addrs")
                .flatMap(key -> file.peek(key).stream())
                .flatMap(list -> Stream.of(list.split(",")))
                .map(url -> url.strip().replaceAll("^.*(//|@)|:\\d+/?$", ""))
                .sorted()
                .toList());
    if (hosts.size() >= 3
        && hosts.size() % 2 == 1
        && hosts.stream().noneMatch(Address::isLoopback)) {
      remarks.addDifference(
          "--managers", "was not given, so the managers are to run on the hosts of the DCS");
      return hosts.stream().map(Address::toString).toList();
    }
    remarks.addUnsupported(
        "the hosts of the DCS",
        "are not three or five, so agent.managers has only examples; import again with --managers HOST,HOST,HOST");
    return EXAMPLES;
  }
}
