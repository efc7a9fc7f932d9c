/**
 * The agent's reconciliation: what it repairs and checks without an order. Start with {@link
 * dev.primacy.core.reconciliation.ReconciliationRunner}, which keeps the timers and runs each plan
 * that is due. The simulator has the same runner, and replaces the resources (decision 0055).
 *
 * <pre>
 * Plan.schedule, Resource.read, Plan.decide, the gate, Resource.apply
 *    (pure)         (I/O)         (pure)                  (I/O)
 * </pre>
 *
 * <p>These are the plans, with their real resources in brackets:
 *
 * <ul>
 *   <li>{@code SettingsPlan} keeps Primacy's settings, {@code standby.signal} and the apply delay
 *       as the role needs them ({@code OwnedSettingsWatch}).
 *   <li>{@code ReplayPlan} unblocks replay if it keeps a standby from getting WAL ({@code
 *       ReplayUnblocker}).
 *   <li>{@code StreamPlan} ends streams whose acknowledgements could be false ({@code
 *       StreamGuard}).
 *   <li>{@code ShutdownPlan} forces a stalled shutdown to finish ({@code ShutdownSupervisor}).
 *   <li>{@code AnalyzePlan} restores autovacuum's counters after a promotion, in the background
 *       ({@code DatabaseAnalyzer}).
 *   <li>{@code StreamingSlotPlan} lets a standby stream through its slot only while that is usable
 *       ({@code StreamingSlot}).
 *   <li>{@code CloneSlotPlan} releases the slot of a clone that has caught up ({@code CloneSlots}).
 *   <li>{@code ConninfoPlan} keeps the upstream's IP address and the TLS options in {@code
 *       primary_conninfo} ({@code UpstreamIpAddress}).
 *   <li>{@code UnloggedFilesPlan} releases the kept files of unlogged tables when no promotion
 *       needs them ({@code UnloggedTables}).
 *   <li>{@code RepairPlan} holds the plans with a single change: the host's settings, the password
 *       file, a standby leader's {@code restore_command}, a primary's full lock table, the restart
 *       of a standby that does not answer, and two deletions of leftover files ({@code
 *       HostSettingsWatch}, {@code UpstreamLogin}, {@code SourceArchive}, {@code FullLockTable},
 *       {@code UnresponsiveStandby}, {@code CloneLeftovers}, {@code UnloggedTables}).
 * </ul>
 *
 * <p>The runner also times checks, which only read. {@code ArchitectureTest} fails if a check can
 * reach a change, and lists the exceptions with their reasons.
 */
@NullMarked
package dev.primacy.core.reconciliation;

import org.jspecify.annotations.NullMarked;
