package dev.primacy.acceptance;

import static dev.primacy.acceptance.UpgradeClients.query;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * Measures the wait of clients for docs/guides/major-upgrade.md, with 10,000 tables or {@code
 * -Dtables}. It only prints the times, because they need an idle machine. No level of the build
 * runs this class, because its name does not end in {@code IT}.
 */
class MajorUpgradeWaitTrial extends OnFreshHosts {

  @Test
  void upgradesManyTablesWithoutAClientError() throws IOException, InterruptedException {
    MajorUpgradeIT.installOldVersion();
    String primary = awaitSteady();
    String _ =
        query(
            primary,
            """
            set synchronous_commit = off;
            select replace('create table NAME (i int primary key, t text); insert into NAME select i, i from generate_series(1, 10) i; analyze NAME',
              'NAME', 't' || n) from generate_series(1, %d) n \\gexec
            """
                .formatted(Integer.getInteger("tables", 10_000)));
    UpgradeClients clients = MajorUpgradeIT.startClients();
    UpgradeClients.removeNewerColumnOptions(primary);

    String said = shell("ansible-playbook -i hosts.yml primacy.postgresql.major_upgrade");
    System.out.println(said);

    clients.stopAndVerify(primary);
    assertThat(said)
        .contains("Clients will wait about", "of which pg_upgrade took")
        .doesNotContain("needs a clone");
  }
}
