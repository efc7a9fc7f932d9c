package dev.primacy.manager.operator;

import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_RUNNING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.LONG_TRANSACTIONS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NOT_INSPECTED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PREPARED_TRANSACTIONS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SLOTS_MISSING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.operator.PreflightWarnings.Inspected;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PreflightWarningsTest {
  private static final ServerActivity QUIET = ServerActivity.getDefaultInstance();

  private static List<Diagnostic> warnings(ServerActivity primary, ServerActivity target) {
    return PreflightWarnings.collectForSwitchover(
        new Inspected(new NodeId("a"), Optional.of(primary)),
        new Inspected(new NodeId("b"), Optional.of(target)));
  }

  private static void says(
      ServerActivity primary, ServerActivity target, DiagnosticCode kind, String words) {
    assertThat(warnings(primary, target))
        .allMatch(kind::matches)
        .map(Diagnostics::describe)
        .containsExactly(words);
  }

  private static ServerActivity burdened(long old, Duration oldest, long prepared, long backups) {
    return ServerActivity.newBuilder()
        .setLongTransactions(old)
        .setOldestTransactionMillis(oldest.toMillis())
        .setPreparedTransactions(prepared)
        .setBackups(backups)
        .build();
  }

  private static ServerActivity with(List<String> slots) {
    return ServerActivity.newBuilder().addAllReplicationSlots(slots).build();
  }

  @Test
  void aQuietPrimaryIsMovedWithoutAWord() {
    assertThat(warnings(QUIET, QUIET)).isEmpty();
  }

  @Test
  void whatGoesOnAtTheTargetIsNobodysLoss() {
    assertThat(warnings(QUIET, burdened(1, Duration.ofHours(1), 1, 1))).isEmpty();
    assertThat(warnings(QUIET, with(List.of("cdc")))).isEmpty();
  }

  @Test
  void longTransactionsAreCounted() {
    says(
        burdened(3, Duration.ofSeconds(754), 0, 0),
        QUIET,
        LONG_TRANSACTIONS,
        "3 transactions are older than 60 s (the oldest: 12 min) and will be cancelled");
  }

  @Test
  void preparedTransactionsMoveAlong() {
    says(
        burdened(0, Duration.ZERO, 2, 0),
        QUIET,
        PREPARED_TRANSACTIONS,
        "2 prepared transactions keep their locks; finish them on the new primary");
  }

  @Test
  void namesUnarchivedWalAndLogicalSlotsThatWouldBeLost() {
    ServerDetails.Builder details = ServerDetails.newBuilder();
    details.addFindingsBuilder().setKind(ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING);
    details
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT)
        .setCause("it lacks 3 WAL files");
    details
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK)
        .setCause("cdc would be lost");

    assertThat(
            PreflightWarnings.findLosses(
                new ClusterId("c"),
                new NodeId("a"),
                new NodeId("b"),
                Map.of(new NodeId("a"), details.build(), new NodeId("b"), details.build())))
        .extracting(Diagnostics::describe)
        .containsExactly("a: cdc would be lost", "b: it lacks 3 WAL files");
  }

  @Test
  void aBackupIsBrokenOff() {
    says(
        burdened(0, Duration.ZERO, 0, 1),
        QUIET,
        BACKUP_RUNNING,
        "1 running base backups of a will be aborted");
  }

  @Test
  void replicationSlotsThatTheTargetLacksAreLost() {
    says(
        with(List.of("cdc", "kept", "search")),
        with(List.of("kept")),
        SLOTS_MISSING,
        "b lacks the replication slots cdc, search, or the WAL that they need; as primary, it could not serve their readers; let the readers catch up");
  }

  @Test
  void aSilentNodeIsNamedAndTheOtherIsStillReported() {
    Optional<ServerActivity> found = Optional.of(burdened(0, Duration.ZERO, 0, 1));
    assertThat(
            PreflightWarnings.collectForSwitchover(
                new Inspected(new NodeId("a"), found),
                new Inspected(new NodeId("b"), Optional.empty())))
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(NOT_INSPECTED, BACKUP_RUNNING);
  }

  private static Inspected node(String name, String ssl, String rule) {
    var found = ServerInventory.newBuilder().putSettings("ssl", ssl).addClientRules(rule);

    return new Inspected(
        new NodeId(name), Optional.of(ServerActivity.newBuilder().setInventory(found).build()));
  }

  private static Inspected node(String name, Map<String, String> files, String... altered) {
    var found =
        ServerInventory.newBuilder()
            .putAllFileSettings(files)
            .addAllAlteredSettings(List.of(altered));
    return new Inspected(
        new NodeId(name), Optional.of(ServerActivity.newBuilder().setInventory(found).build()));
  }

  @Test
  void namesAnAlterSystemUnlessTheOtherSideHasTheSameValue() {
    assertThat(
            PreflightWarnings.findAlteredSettings(
                new ClusterId("orders"),
                node("a", Map.of("work_mem", "77MB", "jit", "off"), "work_mem", "jit"),
                List.of(
                    node("b", Map.of("work_mem", "8MB", "jit", "off")),
                    node("c", Map.of("x.key", "#12", "jit", "off"), "x.key", "jit"),
                    node("silent", Map.of()))))
        .extracting(Diagnostics::describe)
        .containsExactly(
            "a: ALTER SYSTEM has given work_mem a value that is not set on b, c, so it changes with the primary; to set it for all nodes, type: primacy config set orders parameters.work_mem=77MB",
            "c: ALTER SYSTEM has given x.key a value that is not set on a, so it changes with the primary; to set it for all nodes, type: primacy config set orders parameters.x.key=VALUE");
  }

  @Test
  void namesSettingsAndClientRulesThatDiffer() {
    assertThat(
            PreflightWarnings.collectForSwitchover(
                node("a", "on", "host shop"), node("b", "off", "host crm")))
        .extracting(Diagnostics::describe)
        .satisfiesExactly(
            ssl -> assertThat(ssl).startsWith("b: ssl is 'off', but 'on' on the primary a"),
            rule -> assertThat(rule).startsWith("b lacks pg_hba.conf rules").contains("host shop"));
  }
}
