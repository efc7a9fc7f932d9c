package dev.primacy.agent.managers;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.HostDefect;
import dev.primacy.api.v1.LostCommits;
import dev.primacy.api.v1.Measurement;
import dev.primacy.api.v1.ObservedSource;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.Server;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SlotWal;
import dev.primacy.api.v1.SlowVolume;
import dev.primacy.api.v1.Walsender;
import dev.primacy.core.units.Omitted;
import dev.primacy.os.TextLimit;
import dev.primacy.wire.ApiEnums;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps each message of an agent below the size that managers accept. Every text and list has its
 * own limit, also one that is added later, so no diagnostic can take the place of another fact.
 *
 * <p>Truncation makes nothing look better than it is. No list becomes empty, each kind of finding
 * and defect stays, and a list that decisions compare ends with an {@link Omitted}. The agent's
 * promise, its goal and the history of its WAL are never changed.
 */
public final class MessageLimits {

  private static final int MAX_TEXT_BYTES = 2500;
  private static final int MAX_PATH_BYTES = 250;
  private static final int MAX_REPORT_LIST_BYTES = 6 << 10;
  private static final int MAX_LONG_LIST_BYTES = 32 << 10;
  private static final int MAX_FINDINGS_BYTES = 19 << 10;
  private static final int ENTRY_OVERHEAD_BYTES = 4;
  private static final int TEXTS_OF_A_FINDING = 5;
  private static final Pattern OWN_NAME = Pattern.compile(".*_\\d+|primacy_.*");

  private final int listBytes;
  private final SortedMap<String, Integer> leftOut = new TreeMap<>();

  private MessageLimits(int listBytes) {
    this.listBytes = listBytes;
  }

  public static AgentReport truncate(AgentReport whole) {
    AgentReport.Builder report = whole.toBuilder();
    MessageLimits limits = new MessageLimits(MAX_REPORT_LIST_BYTES);
    report.setFacts(limits.limit(report.getFacts(), MAX_TEXT_BYTES));
    report.setDetails(limits.limit(report.getDetails(), MAX_TEXT_BYTES));
    limits.describeLeftOut().ifPresent(note -> report.getDetailsBuilder().addFindings(note));
    return report.build();
  }

  /** Truncates a message other than a report. The copy of the cluster's record stays complete. */
  static AgentMessage truncate(AgentMessage answer) {
    if (answer.hasRecord()) {
      return answer;
    }
    MessageLimits limits = new MessageLimits(MAX_LONG_LIST_BYTES);
    AgentMessage.Builder limited = limits.limit(answer, MAX_TEXT_BYTES).toBuilder();
    limits
        .describeLeftOut()
        .ifPresent(note -> {
          if (limited.hasReloaded()) {
            limited.getReloadedBuilder().getResultBuilder().addFindings(note);
          } else if (limited.hasPlanned()) {
            limited.getPlannedBuilder().getPlanBuilder().addNotes(note.getCause());
          } else if (limited.hasInspected()) {
            limited
                .getInspectedBuilder()
                .getFoundBuilder()
                .getInventoryBuilder()
                .setIncomplete(true);
          }
        });
    return limited.build();
  }

  @SuppressWarnings("unchecked") // each result has the type of its value
  private <T> T limit(T value, int textBytes) {
    if (value instanceof String text) {
      return (T) TextLimit.truncate(text, textBytes);
    }
    // Reflection is slow, and almost every message is small.
    if (!(value instanceof Message message) || message.getSerializedSize() <= textBytes) {
      return value;
    }
    Message.Builder limited = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, content) ->
            limited.setField(
                field,
                content instanceof List<?> all
                    ? limitList(message, field.getName(), all)
                    : limit(content, textBytes)));
    return (T) limited.build();
  }

  private List<?> limitList(Message parent, String name, List<?> all) {
    return switch (all.getFirst()) {
      case String _ ->
          limitTexts(
              cast(all, String.class),
              name.equals("failover_slots") ? MAX_LONG_LIST_BYTES : listBytes);
      case Integer _ -> limitHashes(cast(all, Integer.class));
      case HostDefect _ -> limitDefects(cast(all, HostDefect.class));
      case ServerFinding _ -> limitFindings(cast(all, ServerFinding.class));
      case Walsender _ -> limitWalsenders((Server.Primary) parent);
      case SlotWal _ -> keepFirstAndCount(name, all, 2 * listBytes, MAX_TEXT_BYTES);
      case LostCommits _ -> keepFirst(all, 3 * MAX_PATH_BYTES, MAX_PATH_BYTES);
      // Decisions need all of these. There is one for each timeline, host or volume.
      case Position _,
          ObservedSource.Host _,
          ObservedSource.Refusal _,
          Measurement _,
          SlowVolume _ ->
          keepFirst(all, Integer.MAX_VALUE, MAX_TEXT_BYTES);
      default -> keepFirstAndCount(name.replace('_', ' '), all, listBytes, MAX_TEXT_BYTES);
    };
  }

  private List<String> limitTexts(List<String> all, int bytes) {
    List<String> kept = keepFirst(all, bytes, MAX_TEXT_BYTES);
    if (kept.size() < all.size()) {
      // The texts are sorted, so that all nodes keep the same texts.
      List<String> sorted = all.stream().sorted().toList();
      kept = keepFirst(sorted, bytes, MAX_TEXT_BYTES);
      kept.add(Omitted.of(sorted.subList(kept.size(), all.size())).describe());
    }
    return kept;
  }

  private List<Integer> limitHashes(List<Integer> all) {
    int most = listBytes / Integer.BYTES;
    return all.size() <= most
        ? all
        : Stream.concat(
                all.stream().limit(most), Stream.of(all.subList(most, all.size()).hashCode()))
            .toList();
  }

  /** The limit is the same in reports and answers, because managers compare their defects. */
  private List<HostDefect> limitDefects(List<HostDefect> all) {
    List<HostDefect> limited = new ArrayList<>();
    for (List<HostDefect> ofKind : group(all, HostDefect::getKindValue)) {
      List<HostDefect> kept = keepFirst(ofKind, MAX_REPORT_LIST_BYTES, MAX_TEXT_BYTES);
      limited.addAll(kept);
      Omitted rest =
          Omitted.of(ofKind.stream().skip(kept.size()).map(HostDefect::getSubject).toList());
      if (rest.count() > 0) {
        limited.add(kept.getFirst().toBuilder().setSubject(rest.describe()).clearFix().build());
      }
    }
    return limited;
  }

  /** All kinds get an equal share, and within a kind problems come before warnings. */
  private List<ServerFinding> limitFindings(List<ServerFinding> all) {
    List<ServerFinding> limited = keepFirst(all, MAX_FINDINGS_BYTES, MAX_TEXT_BYTES);
    if (limited.size() == all.size()) {
      return limited;
    }
    limited.clear();
    List<List<ServerFinding>> kinds = group(all, ServerFinding::getKindValue);
    int share = MAX_FINDINGS_BYTES / kinds.size();
    for (List<ServerFinding> ofKind : kinds) {
      String code = ApiEnums.toMetricLabel(ofKind.getFirst().getKind());
      limited.addAll(
          keepFirstAndCount(
              code.replace("server_finding_kind_", "") + " findings",
              ofKind.stream().sorted(Comparator.comparing(ServerFinding::getWarning)).toList(),
              share,
              Math.min(MAX_TEXT_BYTES, share / TEXTS_OF_A_FINDING)));
    }
    return limited;
  }

  /** The synchronous standbys come first, and then all whose names Primacy could have given. */
  private List<Walsender> limitWalsenders(Server.Primary primary) {
    Comparator<String> byImportance =
        Comparator.comparing((String name) -> !primary.getStandbyNames().contains('"' + name + '"'))
            .thenComparing(name -> !OWN_NAME.matcher(name).matches());
    List<Walsender> sorted =
        primary.getWalsendersList().stream()
            .sorted(Comparator.comparing(Walsender::getApplicationName, byImportance))
            .toList();
    return keepFirstAndCount("walsenders", sorted, MAX_LONG_LIST_BYTES, MAX_TEXT_BYTES);
  }

  private <T> List<T> keepFirstAndCount(String what, List<T> all, int bytes, int textBytes) {
    List<T> kept = keepFirst(all, bytes, textBytes);
    if (kept.size() < all.size()) {
      leftOut.merge(what, all.size() - kept.size(), Integer::sum);
    }
    return kept;
  }

  /** Returns the entries that fit, and at least one. */
  private <T> List<T> keepFirst(List<T> all, int bytes, int textBytes) {
    List<T> kept = new ArrayList<>();
    long used = 0;
    for (T entry : all) {
      T limited = limit(entry, textBytes);
      used +=
          ENTRY_OVERHEAD_BYTES
              + (limited instanceof Message message
                  ? message.getSerializedSize()
                  : String.valueOf(limited).getBytes(UTF_8).length);
      if (used > bytes && !kept.isEmpty()) {
        break;
      }
      kept.add(limited);
    }
    return kept;
  }

  private Optional<ServerFinding> describeLeftOut() {
    return leftOut.entrySet().stream()
        .map(list -> list.getValue() + " more " + list.getKey())
        .reduce((one, next) -> one + ", " + next)
        .map(lists ->
            ServerFinding.newBuilder()
                .setKind(ServerFindingKind.SERVER_FINDING_KIND_REPORT_TRUNCATED)
                .setWarning(true)
                .setCause(
                    "the agent's report leaves out "
                        + lists
                        + "; that does not affect writes or failovers")
                .setRemedy("fix or remove the items that are shown, and the next items appear")
                .build());
  }

  private static <T> List<List<T>> group(List<T> all, Function<T, Integer> kind) {
    return List.copyOf(
        all.stream()
            .collect(Collectors.groupingBy(kind, LinkedHashMap::new, Collectors.toList()))
            .values());
  }

  private static <T> List<T> cast(List<?> all, Class<T> type) {
    return all.stream().map(type::cast).toList();
  }
}
