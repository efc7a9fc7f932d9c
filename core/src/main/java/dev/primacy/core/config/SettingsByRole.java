package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.HBA_PRIMARY;
import static dev.primacy.core.config.ConfigurationKeys.HBA_STANDBY;
import static dev.primacy.core.config.ConfigurationKeys.IDENT_PRIMARY;
import static dev.primacy.core.config.ConfigurationKeys.IDENT_STANDBY;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a server has only in one {@link ServerRole}. A parameter overrides the common one of its
 * name. A list that is not empty replaces the common list.
 */
public record SettingsByRole(
    SortedMap<String, String> parametersPrimary,
    SortedMap<String, String> parametersStandby,
    List<String> hbaPrimary,
    List<String> hbaStandby,
    List<String> identPrimary,
    List<String> identStandby) {

  public static final SettingsByRole NONE =
      of(KeyValues.DEFAULTS, new TreeMap<>(), new TreeMap<>());

  public SettingsByRole {
    parametersPrimary = Collections.unmodifiableSortedMap(new TreeMap<>(parametersPrimary));
    parametersStandby = Collections.unmodifiableSortedMap(new TreeMap<>(parametersStandby));
    hbaPrimary = List.copyOf(hbaPrimary);
    hbaStandby = List.copyOf(hbaStandby);
    identPrimary = List.copyOf(identPrimary);
    identStandby = List.copyOf(identStandby);
  }

  public static SettingsByRole of(
      KeyValues values, SortedMap<String, String> ofPrimary, SortedMap<String, String> ofStandby) {
    return new SettingsByRole(
        ofPrimary,
        ofStandby,
        values.get(HBA_PRIMARY),
        values.get(HBA_STANDBY),
        values.get(IDENT_PRIMARY),
        values.get(IDENT_STANDBY));
  }

  public boolean isEmpty() {
    return equals(NONE);
  }

  public SortedMap<String, String> getParameters(ServerRole role) {
    return role == ServerRole.PRIMARY ? parametersPrimary : parametersStandby;
  }

  public List<String> getHba(ServerRole role) {
    return role == ServerRole.PRIMARY ? hbaPrimary : hbaStandby;
  }

  public List<String> getIdent(ServerRole role) {
    return role == ServerRole.PRIMARY ? identPrimary : identStandby;
  }

  /** Returns the rules of both roles. */
  public List<String> listRules() {
    return Stream.concat(hbaPrimary.stream(), hbaStandby.stream()).toList();
  }

  /** Returns the user maps of both roles. */
  public List<String> listUserMaps() {
    return Stream.concat(identPrimary.stream(), identStandby.stream()).toList();
  }
}
