package dev.primacy.agent.managers;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.wire.ReportEncoder;
import dev.primacy.wire.ReportMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MessageLimitsTest {

  private static final String LONG = "€".repeat(5_000);
  private static final ObservedServer DOWN = new ObservedServer.Down(false);

  @Test
  void aReportFitsWhateverItsListsAndTextsHold() {
    var facts = FactsBuilder.facts(DOWN).build();
    List<Defect> defects = new ArrayList<>();
    for (var kind : List.of(Defect.Kind.COLLATION_MISMATCH, Defect.Kind.MISSING_SOFTWARE)) {
      names(1000).forEach(name -> defects.add(new Defect(kind, name, name)));
    }
    defects.add(Defect.of(Defect.Kind.DISK_FULL));
    List<Integer> rules = IntStream.range(0, 100_000).boxed().toList();
    var standby = new ObservedServer.Walsender("b_1", true, Lsn.ZERO, Lsn.ZERO, new Lsn(1));
    List<ObservedServer.Walsender> senders = new ArrayList<>();
    for (String name : names(5000)) {
      senders.add(new ObservedServer.Walsender(name, true, Lsn.ZERO, Lsn.ZERO, Lsn.ZERO));
    }
    senders.add(standby);
    var primary =
        new ObservedServer.Primary(
            Lineage.FIRST,
            new Lsn(7),
            LONG,
            Optional.empty(),
            new Epoch(1),
            senders,
            0,
            0,
            Lsn.ZERO,
            false);
    var details = ((ServerDetails) fill(ServerDetails.newBuilder())).toBuilder().clearFindings();
    for (var kind : ServerFindingKind.getDescriptor().getValues()) {
      var finding = ((ServerFinding) fill(ServerFinding.newBuilder())).toBuilder();
      finding.setKindValue(kind.getNumber());
      details.addAllFindings(Collections.nCopies(10, finding.setWarning(true).build()));
      details.addFindings(finding.setWarning(false));
    }

    var sent =
        write(
            facts
                .withServer(primary)
                .withTrouble(Trouble.Kind.EFFECT_FAILED, LONG)
                .withCrashCause(LONG)
                .withFailoverSlots(names(5000))
                .withCondition(
                    new HostCondition(
                        defects,
                        names(5000),
                        rules,
                        false,
                        NodeSpeed.UNKNOWN,
                        names(5000),
                        new ClientProbeResult(
                            ClientProbeResult.State.FAILED, "x".repeat(400_000), Duration.ZERO),
                        List.of())),
            details.build());

    assertThat(sent.getSerializedSize()).as("with room for the goal").isLessThan(224 << 10);
    LocalFacts read = ReportMapper.read(sent).orElseThrow().facts();
    assertThat(((ObservedServer.Primary) read.server()).walsenders()).contains(standby);
    assertThat(read.condition().defects()).contains(Defect.of(Defect.Kind.DISK_FULL));
    List<String> lost = read.condition().lostAtFailover();
    assertThat(lost.getLast()).startsWith((5001 - lost.size()) + " more");
    assertThat(sent.getDetails().getFindingsList())
        .filteredOn(finding -> !finding.getWarning())
        .hasSameSizeAs(ServerFindingKind.getDescriptor().getValues());
    assertThat(sent.getDetails().getFindingsList().getLast().getCause()).contains("walsenders");
  }

  @Test
  void aTruncatedListNeverHidesThatAStandbyLacksASlot() {
    List<String> ofPrimary = sendSlots(names(5000));
    List<String> withAnother = new ArrayList<>(names(4999));
    withAnother.add("another");

    assertThat(ofPrimary.size()).isLessThan(5000);
    assertThat(sendSlots(names(5000).reversed())).isEqualTo(ofPrimary);
    assertThat(sendSlots(withAnother).containsAll(ofPrimary)).isFalse();
  }

  @Test
  void everyAnswerFits() {
    for (String name : List.of("inspected", "checked", "reloaded", "planned")) {
      AgentMessage.Builder answer = AgentMessage.newBuilder();
      FieldDescriptor field = AgentMessage.getDescriptor().findFieldByName(name);
      answer.setField(field, fill(answer.newBuilderForField(field)));

      assertThat(MessageLimits.truncate(answer.build()).getSerializedSize())
          .as(name)
          .isLessThan(ReportEncoder.MAX_MESSAGE_BYTES);
    }
  }

  private static List<String> sendSlots(List<String> slots) {
    var facts = FactsBuilder.facts(DOWN).build().withFailoverSlots(slots);
    return write(facts, ServerDetails.getDefaultInstance()).getFacts().getFailoverSlotsList();
  }

  private static AgentReport write(LocalFacts facts, ServerDetails details) {
    var report =
        new dev.primacy.core.report.AgentReport(
            new NodeId("a"),
            NodeSettings.forAddress("a:5432"),
            new Incarnation(1, 1),
            MemoryBuilder.aMemory().build(),
            facts,
            new MonoTime(0));
    return MessageLimits.truncate(ReportMapper.write(report, details));
  }

  private static List<String> names(int count) {
    return IntStream.range(0, count).mapToObj("%063d"::formatted).toList();
  }

  /** Fills every text and list, so that a new field is tested too. */
  private static Message fill(Message.Builder message) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      boolean isText = field.getJavaType() == FieldDescriptor.JavaType.STRING;
      if (isText || field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        Object value = isText ? LONG : fill(message.newBuilderForField(field));
        message.setField(field, field.isRepeated() ? Collections.nCopies(100, value) : value);
      }
    }
    return message.build();
  }
}
