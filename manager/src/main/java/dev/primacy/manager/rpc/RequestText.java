package dev.primacy.manager.rpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.AdoptionOutcome;
import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.DeleteClusterResponse;
import dev.primacy.api.v1.PauseResponse;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.RecoverClusterResponse;
import dev.primacy.api.v1.ReleaseResponse;
import dev.primacy.api.v1.RemoveManagerResponse;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.ResumeResponse;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.units.Units;
import dev.primacy.wire.EnumMapping;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats an operator's request as the command that sends it, and its answer in words. */
final class RequestText {
  // Any other request is named like its command: RemoveNodeRequest is remove-node.
  private static final Map<String, String> COMMANDS =
      Map.ofEntries(
          Map.entry("create-cluster", "cluster create"),
          Map.entry("delete-cluster", "cluster delete"),
          Map.entry("restart-server", "restart"),
          Map.entry("hand-over-site", "site switchover"),
          Map.entry("promote-site", "site promote"),
          Map.entry("follow-site", "site follow"),
          Map.entry("reinit-node", "reinit"),
          Map.entry("verify-backup", "backup verify"),
          Map.entry("cancel-verification", "backup verify --cancel"),
          Map.entry("add-manager", "managers add"),
          Map.entry("remove-manager", "managers remove"),
          Map.entry("replace-manager", "managers replace"),
          Map.entry("finish-upgrade", "managers finish-upgrade"),
          Map.entry("leave-group", "managers recover"),
          Map.entry("recover-cluster", "managers recover"),
          Map.entry("revoke-certificate", "cert revoke"));

  private RequestText() {}

  /** Leaves out the cluster, and the values of settings, which may be passwords. */
  static String formatRequest(Message request) {
    if (request instanceof ChangeConfigurationRequest change) {
      return formatChange(change);
    }
    if (request instanceof PromoteSiteRequest promotion && promotion.hasHandover()) {
      return "site switchover";
    }
    String name =
        request
            .getDescriptorForType()
            .getName()
            .replaceFirst("Request$", "")
            .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
            .toLowerCase(Locale.ROOT);
    String command = COMMANDS.getOrDefault(name, name);
    return request.getAllFields().entrySet().stream()
        .filter(field -> field.getKey().getType() != FieldDescriptor.Type.MESSAGE)
        .map(field -> formatArgument(command, field.getKey().getName(), field.getValue()))
        .collect(Collectors.joining("", command, ""));
  }

  private static String formatChange(ChangeConfigurationRequest change) {
    if (change.getReplaceAll()) {
      return "config apply";
    }
    return Stream.concat(
            change.getSettingsList().stream().map(ConfigurationSetting::getKey),
            change.getUnsetList().stream())
        .distinct()
        .collect(
            Collectors.joining(
                " ", change.getSettingsCount() > 0 ? "config set " : "config unset ", ""));
  }

  private static String formatArgument(String command, String field, Object value) {
    String text =
        value instanceof List<?> items
            ? items.stream().map(String::valueOf).collect(Collectors.joining(","))
            : value.toString();
    return switch (field) {
      case "cluster",
          "requested_by",
          "own_certificate",
          "incarnation",
          "id",
          "successor",
          "source_hosts",
          "end_drill",
          "prewarm",
          "source_end",
          "failover_slots" ->
          "";
      case "manager", "certificate" -> " " + text;
      case "node" -> (command.matches("reinit|remove-node") ? " " : " --node ") + text;
      case "address" -> (command.equals("managers add") ? " " : " --at ") + text;
      case "for_millis" -> " --for " + Units.formatTime(Duration.ofMillis((Long) value));
      case "confirmed" -> " --yes";
      case "reason" -> " --reason '" + text + "'";
      default -> " --" + field.replace('_', '-') + (value.equals(true) ? "" : " " + text);
    };
  }

  static String formatAnswer(Message answer) {
    return switch (answer) {
      case AdoptResponse adoption ->
          adoption.getOutcome() == AdoptionOutcome.ADOPTION_OUTCOME_UNDER_WAY
              ? "begun"
              : EnumMapping.toWords(adoption.getOutcome());
      case ReleaseResponse release -> release.getChanged() ? "released" : "nothing to do";
      case SwitchoverResponse switchover when switchover.getPrewarmRequest() != 0 ->
          "prewarming " + switchover.getTo() + " first";
      case PauseResponse _ -> "paused";
      case SiteChangeResponse site -> site.getChanged() ? "begun" : "nothing to do";
      case ResumeResponse resume when resume.getRefused() -> "refused: the pause goes on";
      case ResumeResponse resume when resume.getResumed() -> "resumed";
      case ResumeResponse resume ->
          resume.getCounted() > 0 ? "the count of failovers in a row is reset" : "nothing to do";
      case RemoveNodeResponse _ -> "removed";
      case RemoveManagerResponse removal -> removal.getRemoved() ? "removed" : "nothing to do";
      case DeleteClusterResponse _ -> "deleted";
      case RecoverClusterResponse recovery ->
          recovery.getRecovered() ? "recovered" : "not recovered";
      // A standby restarts without an operation.
      case RestartServerResponse restart
          when restart.getOperation() == 0 && restart.getObstaclesCount() == 0 ->
          "accepted";
      default ->
          RequestAudit.readField(answer, "operation")
              .map(number ->
                  number.equals(0L) ? "nothing was begun" : "begun as operation " + number)
              .or(() -> RequestAudit.readField(answer, "summary").map(Object::toString))
              .orElse("accepted");
    };
  }
}
