package dev.primacy.core.document;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.durability.LeaseTerms;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigurationEditTest {

  private static final ClusterConfiguration DEFAULT = ClusterConfiguration.DEFAULT;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          failover.delay=10                  | f:1: failover.delay: '10' is not valid; write a duration with its unit
          failover.delay=10ms                | from 1s to
          failover.isolation_limit=4s        | write never, or a duration
          failover.max_in_a_row=0            | a whole number from 1
          synchronous.standbys=-1            | a whole number from 0
          synchronous.standbys=99999999999   | a whole number from 0
          failover.dealy=10s                 | did you mean failover.delay?
          standbys=2                         | did you mean synchronous.standbys?
          paramters.work_mem=1MB             | did you mean parameters.work_mem?
          postgresql.parameters.work_mem=1MB | did you mean parameters.work_mem?
          work_mem=1MB                       | write parameters.work_mem
          parameters_replica.jit=off         | did you mean parameters_standby.jit?
          postgresql.pg_hba_primary=a        | did you mean hba_primary?
          parameters_standby.archive_command=true | write it as parameters.archive_command
          parameters_standby.recovery_min_apply_delay=1h | in the file of one host
          hba_standby=host all all all trust | allows logins without a password
          hba_standby=local all all peer     | hba_primary: is missing
          ident_primary=map root             | is too short
          ttl=30                             | did you mean failover.delay?
          failover=10s                       | is a section
          parameters.a b=1                   | is not a name of a parameter
          parameters.a=1; parameters.A=2     | write the key once
          parameters.Include=/etc/other.conf | unchecked settings
          parameters.pre_auth_delay=5        | look frozen
          parameters.wal_sender_timeout=60   | less than a second
          parameters.recovery_min_apply_delay=1h | in the file of one host
          hba=host all all all trust         | allows logins without a password
          hba=host a a a ldapbindpasswd=x    | =(hidden)' has 'ldapbindpasswd=...' where
          backup.restore_command=cp %f %%p   | and %p for where to put it
          backup.verify_command=restore      | needs %d
          clone.command=restore              | needs %d
          parameters.archive_command=(hidden) | write the real value
          clone.max_rate=100                 | from 32kB to 1GB
          source.hosts=db1,,db2              | hosts with commas between them
          source.hosts=db1 db2               | hosts with commas between them
          source.hosts=db1:port              | hosts with commas between them
          source.slot=primacy_b              | without primacy_
          source.archive=true                | set backup.restore_command
          standby_cluster=db1                | did you mean source.hosts?
          ident=map root                     | is too short
          initdb.auth=trust                  | there is no such key
          initdb.locale=de_DE.UTF-8          | the database exists already; keep C.UTF-8
          maximum_lag_on_failover=1MB        | did you mean failover.max_lag_last_seen?
          """)
  void aMistakeGetsOneMessage(String assignments, String message) {
    assertThat(problems(assignments)).singleElement().asString().contains(message);
  }

  @Test
  void theDefaultsOfAPastedListAreNoHarm() {
    var pasted =
        after(
            DEFAULT,
            "parameters.recovery_min_apply_delay=0; parameters.tcp_user_timeout=0; parameters.wal_sender_timeout=60s; parameters.include_dir=conf.d");
    assertThat(pasted.postgres().parameters()).hasSize(4);
  }

  @Test
  void theHostsOfASourceGetTheirPortsAndSurviveOtherChanges() {
    var named = after(DEFAULT, "source.hosts=db1, db2:5433,db1:5432,[::1]; source.slot=west");
    assertThat(after(named, "clone.from=standby").postgres().source())
        .isEqualTo(
            new SourceSettings(List.of("db1:5432", "db2:5433", "[::1]:5432"), false, "west"));
  }

  @Test
  void theHistoryShowsNoCommand() {
    var after = after(DEFAULT, "clone.command=secret %d; backup.restore_command=secret %f %p");
    assertThat(new ConfigurationDiff(DEFAULT, after).summarize())
        .contains("clone.command")
        .doesNotContain("secret");
  }

  @Test
  void oneKeyMakesAnAsynchronousClusterThatFailsOverAndTakesThatBack() {
    ClusterConfiguration async = after(DEFAULT, "synchronous.standbys=0");
    assertThat(async.policy().lease().filter(LeaseTerms::isFence)).isPresent();
    assertThat(async.policy().lossInForce()).isEqualTo(LossPolicy.ofLagLastSeen(1 << 20));
    assertThat(after(async, "synchronous.standbys=1").policy()).isEqualTo(DEFAULT.policy());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "synchronous.fallback=auto",
        "synchronous.fallback=5s",
        "synchronous.standbys=0; failover.max_data_loss=0"
      })
  void aClusterThatMayLoseNothingHasNoLease(String keys) {
    var policy = after(DEFAULT, keys).policy();
    assertThat(policy.lease()).isEmpty();
    assertThat(policy.lossInForce()).isEqualTo(LossPolicy.ofDataLoss(0));
  }

  @Test
  void aStricterFenceIsKeptUntilItIsNeeded() {
    var async = after(after(DEFAULT, "failover.fence=watchdog"), "synchronous.standbys=0");
    assertThat(async.policy().lease().filter(LeaseTerms::needsWatchdog)).isPresent();
    assertThat(after(async, "failover.fence=command").policy().lease()).isEmpty();
    assertThat(new ConfigurationDiff(async, after(async, "failover.fence=lease")).listWarnings(2))
        .hasSize(1);
  }

  @Test
  void aValueCannotAddALineToAFileOrOutgrowAMessage() {
    assertThat(problems("parameters.a=1\nfsync=off").getFirst()).contains("line break");
    assertThat(problems("parameters.a=" + "x".repeat(ConfigurationEdit.MAX_BYTES)).getFirst())
        .contains("the limit is");
  }

  @Test
  void anotherSpellingOfTheSameValueMakesNoVersion() {
    assertThat(
            after(
                DEFAULT,
                "Failover.Delay=5000ms; synchronous.remote_apply=off; initdb.encoding=UTF8"))
        .isEqualTo(DEFAULT);
    assertThat(after(DEFAULT, "failover.delay=2s").version()).isEqualTo(2);
  }

  @Test
  void unsetReturnsOnlyItsKeysToTheirDefaults() {
    var before = after(DEFAULT, "failover.delay=1.2s; parameters.a=1; parameters.b=2");
    var after =
        valid(
            new ConfigurationEdit(List.of(), List.of("failover", "parameters.A"), false)
                .applyTo(before, true));
    assertThat(new ConfigurationDiff(before, after).formatLines())
        .containsExactly("- failover.delay: 1200ms", "+ failover.delay: 5s", "- parameters.a: 1");
  }

  @Test
  void aWholeDocumentResetsWhatItOmitsExceptHowTheDatabaseWasMade() {
    var before = after(DEFAULT, "parameters.a=1; initdb.locale=C");
    var after = valid(new ConfigurationEdit(List.of(), List.of(), true).applyTo(before, true));
    assertThat(new ConfigurationDiff(before, after).formatLines())
        .containsExactly("- parameters.a: 1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "synchronous.standbys=0",
        "synchronous.fallback=30s",
        "parameters.full_page_writes=OFF",
        "failover.max_lag_last_seen=1MB",
        "failover.max_data_loss=1MB"
      })
  void onlyTheWayToLessDurabilityHasAWarning(String weaker) {
    var after = after(DEFAULT, weaker);
    assertThat(new ConfigurationDiff(DEFAULT, after).listWarnings(2))
        .singleElement()
        .asString()
        .contains("weakens durability");
    assertThat(new ConfigurationDiff(after, DEFAULT).listWarnings(2)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "parameters.a=1, synchronous.fallback=10s; failover.delay=9s, unset orders synchronous.fallback",
    "synchronous.fallback=never, synchronous.fallback=10s, set orders synchronous.fallback=never",
    "synchronous.other_zone=true, synchronous.other_zone=false; synchronous.standbys=0, set orders synchronous.standbys=1 synchronous.other_zone=true",
    "synchronous.standbys=2, synchronous.standbys=1; parameters.full_page_writes=off, set orders synchronous.standbys=2 parameters.full_page_writes=on"
  })
  void lessDurabilityComesWithItsUndo(String earlier, String weaker, String undo) {
    var before = after(DEFAULT, earlier);
    var after = after(before, weaker);
    assertThat(new ConfigurationDiff(before, after).findUndoCommand("orders", 2))
        .contains("primacy config " + undo);
    assertThat(new ConfigurationDiff(after, before).findUndoCommand("orders", 2)).isEmpty();
  }

  @Test
  void theOrderOfClientRulesIsAChangeAndTheirRemovalHasAWarning() {
    var before = after(DEFAULT, "hba=local a a peer; hba=local b b peer");
    assertThat(
            new ConfigurationDiff(before, after(before, "hba=local b b peer; hba=local a a peer"))
                .formatLines())
        .isNotEmpty();
    var shorter = new ConfigurationDiff(before, after(before, "hba=local b b peer"));
    assertThat(shorter.formatLines()).containsExactly("- hba: local a a peer");
    assertThat(shorter.listWarnings(2)).hasSize(1);
    var replaced = new ConfigurationDiff(before, after(before, "hba_standby=local b b peer"));
    assertThat(replaced.listWarnings(2)).hasSize(1);
    assertThat(new ConfigurationDiff(DEFAULT, before).listWarnings(2))
        .as("only the nodes know whether they have the default rule")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "hba=host all all all ldap ldapbindpasswd=\"a hunter2\"",
        "parameters.archive_command=KEY=hunter2 push %p",
        "hba=local a a peer; hba_standby=host all all all ldap ldapbindpasswd=hunter2",
        "parameters_primary.app.jwt=hunter2",
        "parameters.app.jwt=hunter2"
      })
  void theSummaryHidesWhatMayBeAPassword(String secret) {
    var after = after(DEFAULT, "parameters.work_mem=64MB; " + secret);
    assertThat(new ConfigurationDiff(DEFAULT, after).summarize())
        .contains("64MB", "(hidden)")
        .doesNotContain("hunter2");
  }

  private static ConfigurationEdit edit(String assignments) {
    return new ConfigurationEdit(
        Arrays.stream(assignments.split("; ", -1))
            .map(one -> one.split("=", 2))
            .map(parts -> new Setting(parts[0], List.of(parts[1]), "f:1"))
            .toList(),
        List.of(),
        false);
  }

  private static ClusterConfiguration after(ClusterConfiguration before, String assignments) {
    return valid(edit(assignments).applyTo(before, false));
  }

  private static ClusterConfiguration valid(ConfigurationEdit.Result result) {
    assertThat(result).isInstanceOf(ConfigurationEdit.Result.Valid.class);
    return ((ConfigurationEdit.Result.Valid) result).configuration();
  }

  private static List<String> problems(String assignments) {
    return ((ConfigurationEdit.Result.Invalid) edit(assignments).applyTo(DEFAULT, true)).problems();
  }
}
