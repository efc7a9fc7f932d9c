package dev.primacy.acceptance;

import static dev.primacy.acceptance.DebianHosts.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.ChaosWriter;
import java.io.IOException;
import java.sql.SQLException;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Installs the RPM by hand and with Ansible, on hosts that have dnf and no PostgreSQL. */
@Tag("rpm")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RpmInstallationIT extends OnFreshHosts {

  private static final String PLAYBOOK = "ansible-playbook -i hosts.yml primacy.postgresql.";

  @Test
  @Order(1)
  void anUpgradeStopsNothingAndARemovalKeepsTheState() throws IOException, InterruptedException {
    // The older package has no files, but the scripts that an upgrade runs to remove it.
    String _ =
        shell(
            """
            rpm -qp primacy-*.rpm >old.spec --queryformat 'Name: primacy\\nVersion: 0\\nRelease: 1\\nSummary: old\\nLicense: none
            %%description\\n%%files\\n%%preun\\n%{PREUN}\\n%%postun\\n%{POSTUN}\\n'
            rpmbuild -bb --define "_topdir $PWD/old" old.spec
            scp old/RPMS/*/*.rpm pg1:old.rpm
            scp primacy-*.rpm pg1:primacy.rpm
            ssh pg1 sh -ex <<'END'
            dnf install -y ./primacy.rpm
            cat >/etc/primacy/primacy.yaml <<FILE
            manager:
              id: m1
              data_dir: /var/lib/primacy/manager
              peers: [{id: m1, api: "127.0.0.1:7400", raft: "127.0.0.1:7401", http: "127.0.0.1:7402"}]
            FILE
            systemctl enable --now primacy-manager
            pid=$(systemctl show --value --property MainPID primacy-manager)

            rpm --upgrade --oldpackage --justdb --noscripts old.rpm
            dnf upgrade -y ./primacy.rpm
            rpm --verify --nomtime primacy
            kill -0 $pid
            systemctl is-enabled primacy-manager

            rpm --erase primacy
            for gone in /proc/$pid /usr/share/primacy /usr/share/doc/primacy; do test ! -e $gone; done
            test -z "$(find /etc/systemd /usr/lib/systemd -name 'primacy*')"
            rm -r /etc/primacy/primacy.yaml /var/lib/primacy/manager/*
            END
            """);
  }

  @Test
  @Order(2)
  @Tag("nightly")
  void ansibleInstallsNodesPoolersAndBackups() throws IOException, InterruptedException {
    choosePostgresql();
    String _ =
        shell(
            """
            ansible-galaxy collection install primacy-postgresql-*.tar.gz
            tar -xOf primacy-postgresql-*.tar.gz example.yml >hosts.yml
            echo 'primacy_pgbackrest: {repo1-path: %1$s}' >group_vars/primacy_nodes.yml
            ssh pg1 chmod 777 %1$s
            """
                .formatted(DebianHosts.SHARED));
    assertThat(shell("! " + PLAYBOOK + "site --limit pg1"))
        .contains("\"msg\": \"This host has no apt.");
    String _ = shell("sed -i \"s/$(ls *.deb)/$(ls *.rpm)/\" hosts.yml");
    System.out.println(shell(PLAYBOOK + "site"));
    awaitSteady("--poolers 4");
    assertThat(shell("ssh pg2 cat /var/lib/pgsql/orders/postmaster.opts"))
        .startsWith("/usr/pgsql-" + POSTGRESQL + "/bin/postgres");
    assertThat(shell("ssh pg2 runuser -u postgres pgbackrest info")).contains("full backup:");
    assertThat(shell(PLAYBOOK + "site --limit pg2,pg3")).matches(NOTHING_CHANGED);
  }

  @Test
  @Order(3)
  @Tag("nightly")
  void upgradesFailsOverAndRemovesANode() throws IOException, InterruptedException, SQLException {
    String primary = awaitSteady();
    String password = shell("cat app.password").strip();
    try (ChaosWriter writer = startWriter(onAllNodes("shop", password))) {
      // Without its copy, the package is new to the host.
      String _ = shell("ssh pg3 rm /var/cache/primacy.rpm /usr/share/primacy/LICENSE");
      String _ = shell(PLAYBOOK + "upgrade");
      String _ =
          shell("ssh pg3 'rpm --verify --nomtime primacy && systemctl is-enabled primacy-agent'");

      int gaps = writer.gaps().size();
      String _ =
          shell(
              "ssh %s 'kill -KILL $(head -n 1 /var/lib/pgsql/orders/postmaster.pid)'"
                  .formatted(primary));
      assertThat(writer.awaitGap(gaps, TIMEOUT)).as("a failover").isPresent();
      String promoted = awaitSteady("--poolers 4");
      String ask =
          "echo 'select inet_server_addr()' | ssh pg1 psql -At postgresql://app:" + password;
      assertThat(shell(ask + "@pg1:6432/shop; " + ask + "@pg3:5000/shop"))
          .isEqualTo((DebianHosts.address(promoted) + "\n").repeat(2));

      String _ =
          shell(
              PLAYBOOK
                  + "remove_node -e node=pg3 -e accept=durability && ssh pg3 '! pgrep postgres'");
      assertNothingLost(writer);
    }
  }
}
