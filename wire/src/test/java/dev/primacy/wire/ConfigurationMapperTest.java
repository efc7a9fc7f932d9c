package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKey;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.document.ConfigurationDiff;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Follows each declared key to its record, to protobuf and back. A new key needs no new test. */
final class ConfigurationMapperTest {

  private static final ClusterConfiguration DEFAULT = ClusterConfiguration.DEFAULT;

  /** The words of a type's own description are tried too, such as {@code never}. */
  private static final List<String> SAMPLES = List.of("7", "77s", "64MB");

  static List<ConfigurationKey<?>> keys() {
    return ConfigurationKeys.all();
  }

  @ParameterizedTest
  @MethodSource("keys")
  void aKeyReachesItsOwnFieldAndNoOther(ConfigurationKey<?> key) {
    for (KeyValues values : listChanges(key)) {
      KeyValues kept = KeyValues.of(configure(values));
      for (ConfigurationKey<?> other : keys()) {
        assertThat(kept.findTexts(other))
            .as(
                "%s after a change of %s. Its record must take it with KeyValues.get, and its declaration must read that same field",
                other, key)
            .isEqualTo(values.findTexts(other));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("keys")
  void aKeySurvivesProtobuf(ConfigurationKey<?> key) {
    for (KeyValues values : listChanges(key)) {
      requireRoundTrip(key, configure(values));
    }
    requireRoundTrip(key, DEFAULT);
  }

  private static void requireRoundTrip(ConfigurationKey<?> key, ClusterConfiguration sent) {
    ClusterConfiguration received = ConfigurationMapper.read(ConfigurationMapper.write(sent));
    assertThat(new ConfigurationDiff(sent, received).formatLines())
        .as(
            "What protobuf changed. Give %s a field in policy.proto, and both write and read it in ConfigurationMapper",
            key)
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("keys")
  void theFieldsOfAKeyAreNamedAfterIt(ConfigurationKey<?> key) throws ReflectiveOperationException {
    ClusterConfiguration changed = configure(listChanges(key).getFirst());
    assertThat(listChangedComponents(DEFAULT, changed))
        .as("Name the record's component after %s, with or without its section", key)
        .anyMatch(field -> isNamedAfter(key, field));
    assertThat(
            listChangedFields(
                ConfigurationMapper.write(DEFAULT), ConfigurationMapper.write(changed)))
        .as(
            "Write %s to a field of policy.proto that is named after it, with or without its section",
            key)
        .anyMatch(field -> isNamedAfter(key, field));
  }

  private static boolean isNamedAfter(ConfigurationKey<?> key, String field) {
    if (key.name().startsWith(ConfigurationKeys.INITDB)) {
      return field.equals("initdb"); // the options share one map
    }
    return Stream.of(key.name(), key.name().replaceFirst(".*\\.", ""))
        .anyMatch(name -> toLetters(name).equals(toLetters(field)));
  }

  private static String toLetters(String name) {
    return name.replaceAll("[._]", "").toLowerCase(Locale.ROOT);
  }

  /** Returns the defaults with other values for this key. */
  private static List<KeyValues> listChanges(ConfigurationKey<?> key) {
    List<KeyValues> changes =
        Stream.concat(SAMPLES.stream(), Stream.of(key.type().expected().split(",? ", -1)))
            .filter(text -> key.type().normalize(text).isPresent())
            .map(text -> KeyValues.DEFAULTS.withTexts(key, List.of(text)))
            .filter(values -> !values.get(key).equals(key.defaultValue()))
            .toList();
    assertThat(changes).as("Add a value to SAMPLES that %s accepts", key).isNotEmpty();
    return changes;
  }

  private static ClusterConfiguration configure(KeyValues values) {
    return new ClusterConfiguration(
        1, Policy.of(values), PostgresConfiguration.of(values, new TreeMap<>()));
  }

  private static List<String> listChangedComponents(Record before, Record after)
      throws ReflectiveOperationException {
    List<String> names = new ArrayList<>();
    for (RecordComponent component : before.getClass().getRecordComponents()) {
      Object from = component.getAccessor().invoke(before);
      Object to = component.getAccessor().invoke(after);
      if (!from.equals(to)) {
        names.add(component.getName());
        if (component.getType().isRecord()) {
          names.addAll(listChangedComponents((Record) from, (Record) to));
        }
      }
    }
    return names;
  }

  private static List<String> listChangedFields(Message before, Message after) {
    List<String> names = new ArrayList<>();
    for (FieldDescriptor field : before.getDescriptorForType().getFields()) {
      Object from = before.getField(field);
      Object to = after.getField(field);
      if (!from.equals(to)
          || (field.hasPresence() && before.hasField(field) != after.hasField(field))) {
        names.add(field.getName());
        if (from instanceof Message part) {
          names.addAll(listChangedFields(part, (Message) to));
        }
      }
    }
    return names;
  }
}
