package dev.primacy.agent.replication.slots;

import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leaves a released server only the slots that advance without an agent. Others would fill its
 * disk.
 */
public record ReleasedSlots(LocalInstance instance) {

  private static final Logger LOGGER = LoggerFactory.getLogger(ReleasedSlots.class);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  /**
   * Drops the slots of the archive and of clones, and a standby's copies. A primary keeps the slot
   * of an absent standby, which could not stream without it.
   */
  public void dropUnattended(boolean isPrimary) throws IOException, SQLException {
    Path data = instance.config().dataDir();
    ForeignSlotsFile foreign = new ForeignSlotsFile(data);
    Predicate<String> isUnattended =
        name ->
            (SlotNames.isOfNode(name) || foreign.isKept(name)) ? !isPrimary : SlotNames.isOwn(name);
    if (instance.findPostmaster().isPresent()) {
      SuperuserSession session = instance.session();
      SlotEditor local =
          SlotEditor.ofLocalServer(instance, session, instance.config().admin().database());
      for (Slot slot : session.query(SlotReader.ALL, SlotReader::readSlot)) {
        if (slot.physical() && isUnattended.test(slot.name())) {
          local.drop(slot.name(), "no agent advances it after primacy release");
        }
      }
    } else {
      Path slots = data.resolve("pg_replslot");
      for (String name : DurableFiles.listNames(slots)) {
        if (isUnattended.test(name) && !name.endsWith(".tmp")) {
          // PostgreSQL drops a slot in this way, and deletes such a directory when it starts.
          DurableFiles.move(slots.resolve(name), slots.resolve(name + ".tmp"));
        }
      }
    }
    DurableFiles.delete(data.resolve(ForeignSlotsFile.PATH));
  }

  /**
   * Lets a cascading standby stream without a slot, and drops its slots on the primary and on its
   * upstream. Without agents, the slot on the primary would not advance. The upstream's own release
   * may drop the slot there at any moment.
   */
  public EffectOutcome leaveCascade(Optional<String> releasedPrimary, Deadline deadline)
      throws IOException, SQLException {
    Optional<ObservedServer.Upstream> cascade =
        instance
            .directory()
            .readAutoConf()
            .getValue(OwnedSettings.PRIMARY_CONNINFO)
            .flatMap(ConnInfo::parseUpstream)
            .filter(ObservedServer.Upstream::isStandby)
            // A standby leader that was promoted by hand keeps its slots.
            .filter(
                u -> !(u.isStandbyLeader() && releasedPrimary.equals(Optional.of(u.address()))));
    if (cascade.isEmpty()) {
      return EffectOutcome.DONE;
    }
    String name = SlotNames.forApplicationName(cascade.get().applicationName());
    return new SettingsWriter(instance)
        .writeAndReload(Map.of(OwnedSettings.PRIMARY_SLOT, ""), deadline)
        .then(() -> {
          dropOn(cascade.get().address(), true, name, deadline);
          if (!cascade.get().isStandbyLeader()) {
            dropOn(cascade.get().primaryAddress(), false, name, deadline);
          }
          return EffectOutcome.DONE;
        });
  }

  private void dropOn(String server, boolean isStandby, String name, Deadline deadline)
      throws IOException {
    boolean isGone;
    try (UpstreamSlots slots =
        new UpstreamSlots(instance, Address.parse(server).orElseThrow(), isStandby)) {
      isGone =
          deadline
              .limitTo(instance.config().times().effect())
              .await(
                  INTERVAL,
                  () ->
                      slots
                          .read()
                          .filter(all -> all.find(name).filter(Slot::active).isEmpty())
                          .isPresent());
      slots.drop(name, "no agent advances it after primacy release");
    } catch (SQLException e) {
      isGone = false;
    }
    if (!isGone) {
      LOGGER.warn(
          "cannot drop the replication slot {} on {}; drop it by hand, or it keeps WAL",
          name,
          server);
    }
  }

  /** Returns this standby's slot if it streams without it, and could use it. */
  public Optional<String> findUnusedSlotOnPrimary() throws IOException {
    AutoConf file = instance.directory().readAutoConf();
    Optional<ObservedServer.Upstream> upstream =
        file.getValue(OwnedSettings.PRIMARY_CONNINFO).flatMap(ConnInfo::parseUpstream);
    Optional<Address> address = upstream.flatMap(u -> Address.parse(u.address()));
    if (address.isEmpty()
        || upstream.filter(u -> u.isSource() || u.isStandbyLeader()).isPresent()
        || !file.getValue(OwnedSettings.PRIMARY_SLOT).equals(Optional.of(""))) {
      return Optional.empty();
    }
    String name = SlotNames.forApplicationName(upstream.orElseThrow().applicationName());
    try (UpstreamSlots primary = new UpstreamSlots(instance, address.get(), false)) {
      return primary.read().filter(all -> all.hasUsable(name)).map(_ -> name);
    } catch (SQLException e) {
      LOGGER.warn(
          "this standby streams without its slot; drop {} on the primary, or it keeps WAL", name);
      return Optional.empty();
    }
  }
}
