package dev.primacy.consensus.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.Choice;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.RecordedRequest;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.Revocation;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.Outages;
import dev.primacy.log.v1.CommandProto;
import dev.primacy.log.v1.StateProto;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ClusterStateMachineTest {

  private static final UnknownFieldSet FROM_THE_FUTURE =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final ClusterStateMachine machine = new ClusterStateMachine();

  static Stream<Object> entries() {
    return Specimens.of(Entry.class).stream();
  }

  static Stream<Object> states() {
    return Specimens.of(ClusterState.class).stream();
  }

  @ParameterizedTest
  @MethodSource("entries")
  void everyEntryIsReadAsItWasWritten(Entry entry) throws UnreadableException {
    assertThat(machine.readCommand(machine.writeCommand(entry))).isEqualTo(entry);
  }

  @ParameterizedTest
  @MethodSource("states")
  void everyStateIsReadAsItWasWritten(ClusterState state) throws UnreadableException {
    AllClusters states = only(state);

    assertThat(machine.readState(machine.writeState(states))).isEqualTo(states);
  }

  /** Else the two tests above would promise less than they say. */
  @Test
  void theSpecimensLeaveNoKindOut() throws ReflectiveOperationException {
    assertThat(Specimens.kindsIn(entries().toList()))
        .containsAll(
            kinds(
                Entry.Change.class,
                ReplicatedCommand.class,
                FencingEvidence.class,
                Completeness.class))
        .containsAll(kinds(LoggedDurabilityRule.Floor.class, AsyncFallbackPolicy.class));
    assertThat(Specimens.kindsIn(states().toList()))
        .containsAll(
            kinds(Operation.class, LoggedDurabilityRule.Floor.class, AsyncFallbackPolicy.class));
  }

  private static List<Class<?>> kinds(Class<?>... sealed) {
    return Stream.of(sealed)
        .<Class<?>>flatMap(type ->
            type.isSealed() ? kinds(type.getPermittedSubclasses()).stream() : Stream.of(type))
        .toList();
  }

  /** Protobuf writes a map in any order, and managers compare hashes of what they write. */
  @Test
  void nothingInAStateIsWrittenAsAMap() {
    assertThat(fieldsWithin(StateProto.AllClusters.getDescriptor()))
        .noneMatch(FieldDescriptor::isMapField);
  }

  private static Stream<FieldDescriptor> fieldsWithin(Descriptor type) {
    return type.getFields().stream()
        .flatMap(field ->
            field.getType() == FieldDescriptor.Type.MESSAGE
                ? Stream.concat(Stream.of(field), fieldsWithin(field.getMessageType()))
                : Stream.of(field));
  }

  @Test
  void evidenceOfAnUnknownKindOrWithAFieldOfAnotherKindIsNotRead() {
    CommandProto.Entry choose =
        entries()
            .map(entry -> EntryCodec.write((Entry) entry))
            .filter(entry -> choice(entry.toBuilder()).getFencesCount() > 0)
            .findFirst()
            .orElseThrow();
    List<Consumer<Choice.Builder>> changes =
        List.of(
            choice -> choice.getFencesBuilder(0).setKindValue(99),
            choice -> choice.getFencesBuilder(0).setRequestedBy("alice").addCountsBuilder(),
            choice -> choice.getCompletenessBuilder(0).setKindValue(99),
            choice -> choice.getCompletenessBuilder(0).setLaterEpoch(7).setUnseenBytes(8));

    for (Consumer<Choice.Builder> change : changes) {
      CommandProto.Entry.Builder entry = choose.toBuilder();
      change.accept(choice(entry));
      assertUnreadable(entry.build().toByteArray());
    }
  }

  private static Choice.Builder choice(CommandProto.Entry.Builder entry) {
    return entry.getInClusterBuilder().getCommandBuilder().getChooseBuilder().getChoiceBuilder();
  }

  @Test
  void aCommandWithAnUnknownFieldDeepInsideIsNotRead() throws Exception {
    CommandProto.Entry.Builder entry =
        CommandProto.Entry.parseFrom(machine.writeCommand(beginning())).toBuilder();
    entry
        .getInClusterBuilder()
        .getCommandBuilder()
        .getBeginBuilder()
        .getCauseBuilder()
        .setUnknownFields(FROM_THE_FUTURE);

    assertUnreadable(entry.build().toByteArray());
  }

  @Test
  void aCommandWithAnUnknownWordIsNotRead() throws Exception {
    CommandProto.Entry.Builder entry =
        CommandProto.Entry.parseFrom(machine.writeCommand(beginning())).toBuilder();
    entry
        .getInClusterBuilder()
        .getCommandBuilder()
        .getBeginBuilder()
        .getCauseBuilder()
        .setVerdictValue(99);

    assertUnreadable(entry.build().toByteArray());
  }

  @Test
  void aCommandOfAnUnknownKindIsNotRead() {
    CommandProto.Entry.Builder entry = CommandProto.Entry.newBuilder();
    entry
        .getInClusterBuilder()
        .setCluster("orders")
        .getCommandBuilder()
        .setUnknownFields(FROM_THE_FUTURE);

    assertUnreadable(entry.build().toByteArray());
  }

  @Test
  void aValueThatTheDomainRefusesIsNotRead() {
    CommandProto.Entry.Builder entry = CommandProto.Entry.newBuilder();
    entry.getInClusterBuilder().setCluster("Not A Name");

    assertUnreadable(entry.build().toByteArray());
  }

  @Test
  void aMemberThatDoesNotKnowARaisedLevelMustStop() {
    assertThat(machine.levelOf(new Entry(new Entry.Change.RaiseFeatureLevel(7), 0))).isEqualTo(7);
  }

  private void assertUnreadable(byte[] command) {
    assertThatThrownBy(() -> machine.readCommand(command)).isInstanceOf(UnreadableException.class);
  }

  private static Entry beginning() {
    return entries()
        .map(Entry.class::cast)
        .filter(ClusterStateMachineTest::isBeginning)
        .findFirst()
        .orElseThrow();
  }

  private static boolean isBeginning(Entry entry) {
    return entry.change() instanceof Entry.Change.InCluster inCluster
        && inCluster.command() instanceof ReplicatedCommand.BeginEpoch;
  }

  private static AllClusters only(ClusterState state) {
    TreeMap<ClusterId, ClusterState> byId = new TreeMap<>();
    byId.put(state.id(), state);
    var last = new AllClusters.Tombstone(state.generation(), state.epoch(), state.revision());
    return new AllClusters(
        byId,
        new TreeMap<>(Map.of(new ClusterId("deleted"), last)),
        1,
        List.of(new RecordedRequest(7, "orders", "alice", "an order", "refused")),
        List.of(new Revocation("operator bob 4F", 8, "alice")),
        new TreeMap<>(Map.of(state.id(), TrackedItems.NONE.with(TrackedItem.ofLostSlot("cdc", 9)))),
        new TreeMap<>(Map.of(state.id(), Outages.NONE.with(Outage.begin(10, "a crash")))));
  }
}
