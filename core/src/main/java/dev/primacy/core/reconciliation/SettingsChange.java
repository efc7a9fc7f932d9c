package dev.primacy.core.reconciliation;

import java.util.Map;

/** A change that {@link SettingsPlan} asks for. */
public sealed interface SettingsChange extends Change {
  /** Tells the operator that a value which was set by hand is reverted. */
  record Report(String name, String needed, String byHand) implements SettingsChange {}

  /** Forgets that the primary's rule is loaded. The controller then loads and proves it again. */
  record DropProof() implements SettingsChange {}

  /** Writes the settings, and loads them. */
  record Write(Map<String, String> settings) implements SettingsChange {}

  /** Loads a file that is right already. */
  record Reload() implements SettingsChange {}

  /** Gives a stopped server {@code standby.signal} and the sentinel rule. */
  record PrepareStandbyStart() implements SettingsChange {}

  record RemoveStandbySignal() implements SettingsChange {}

  record RestoreStandbySignal() implements SettingsChange {}

  record SuspendApplyDelay() implements SettingsChange {}

  record RestoreApplyDelay(boolean forPause) implements SettingsChange {}

  @Override
  default ChangeKind kind() {
    return switch (this) {
      case Report _, DropProof _, Write _, Reload _, PrepareStandbyStart _, SuspendApplyDelay _ ->
          ChangeKind.SETTINGS;
      case RestoreApplyDelay(boolean forPause) -> forPause ? ChangeKind.PAUSE : ChangeKind.SETTINGS;
      case RemoveStandbySignal _ -> ChangeKind.PAUSE;
      case RestoreStandbySignal _ -> ChangeKind.ROLE;
    };
  }
}
