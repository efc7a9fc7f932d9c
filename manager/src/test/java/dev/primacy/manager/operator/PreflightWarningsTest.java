package dev.primacy.manager.operator;

import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_RUNNING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.COLLATIONS_DIFFER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.LONG_TRANSACTIONS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MISSING_EVERYWHERE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MISSING_ON_HOST;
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

  private static ServerActivity with(Map<String, String> collations, List<String> slots) {
    return ServerActivity.newBuilder()
        .putAllCollations(collations)
        .addAllReplicationSlots(slots)
        .build();
  }

  @Test
  void aQuietPrimaryIsMovedWithoutAWord() {
    assertThat(warnings(QUIET, QUIET)).isEmpty();
  }

  @Test
  void whatGoesOnAtTheTargetIsNobodysLoss() {
    assertThat(warnings(QUIET, burdened(1, Duration.ofHours(1), 1, 1))).isEmpty();
    assertThat(warnings(QUIET, with(Map.of("x", "2.31"), List.of("cdc")))).isEmpty();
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
  void anotherLibraryMaySortTextInAnotherWay() {
    says(
        with(Map.of("app", "2.36", "old", "2.36", "gone", "2.36"), List.of()),
        with(Map.of("app", "2.31", "old", "2.36"), List.of()),
        COLLATIONS_DIFFER,
        "b has another collation version in app (2.31 instead of 2.36), so indexes on"
            + " text may be wrong there; give all hosts the same version of the operating system");
  }

  @Test
  void replicationSlotsThatTheTargetLacksAreLost() {
    says(
        with(Map.of(), List.of("cdc", "kept", "search")),
        with(Map.of(), List.of("kept")),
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

  private static Inspected node(String name, String ssl, String rule, String... missing) {
    var found =
        ServerInventory.newBuilder()
            .addAllMissing(List.of(missing))
            .putSettings("ssl", ssl)
            .addClientRules(rule);
    return new Inspected(
        new NodeId(name), Optional.of(ServerActivity.newBuilder().setInventory(found).build()));
  }

  @Test
  void aMissingLibraryCountsAgainstAHostOnlyIfAnotherHasIt() {
    Inspected lacking = node("b", "on", "all", "the library postgis");
    assertThat(PreflightWarnings.collectForSwitchover(node("a", "on", "all"), lacking))
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(MISSING_ON_HOST);
    assertThat(PreflightWarnings.collectForSwitchover(lacking, node("a", "on", "all")))
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(MISSING_ON_HOST);
    assertThat(
            PreflightWarnings.collectForSwitchover(
                node("a", "on", "all", "the library postgis"), lacking))
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsOnly(MISSING_EVERYWHERE);
  }

  @Test
  void namesSettingsAndClientRulesThatDiffer() {
    assertThat(
            PreflightWarnings.collectForSwitchover(
                node("a", "on", "host shop"), node("b", "off", "host crm")))
        .extracting(Diagnostics::describe)
        .satisfiesExactly(
            ssl -> assertThat(ssl).startsWith("b: ssl is 'off', but 'on' on the primary a"),
            rule -> assertThat(rule).startsWith("b lacks client rules").contains("host shop"));
  }

  @Test
  void aLatePrimaryDoesNotExcuseAStandby() {
    Inspected late = new Inspected(new NodeId("a"), Optional.empty());

    assertThat(PreflightWarnings.collectForSwitchover(late, node("b", "on", "all", "a locale")))
        .extracting(each -> DiagnosticCode.valueOf(each.getCode().toUpperCase(Locale.ROOT)))
        .containsExactly(NOT_INSPECTED, MISSING_ON_HOST);
  }
}
