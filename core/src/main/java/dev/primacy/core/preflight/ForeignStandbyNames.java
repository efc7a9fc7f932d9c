package dev.primacy.core.preflight;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A value of {@code synchronous_standby_names} that anybody may have written.
 *
 * @param names in lower case, because PostgreSQL ignores case here
 */
public record ForeignStandbyNames(int required, List<String> names) {
  private static final Pattern COUNTED =
      Pattern.compile("(?is)\\s*(?:any|first)?\\s*(\\d{1,9})\\s*\\((.*)\\)\\s*");
  private static final Pattern NAME = Pattern.compile("\"((?:[^\"]|\"\")*)\"|[^,\\s]+");

  public static ForeignStandbyNames parse(String setting) {
    Matcher counted = COUNTED.matcher(setting);
    boolean hasCount = counted.matches();
    List<String> names =
        NAME.matcher(hasCount ? counted.group(2) : setting)
            .results()
            .map(name -> name.group(1) == null ? name.group() : name.group(1).replace("\"\"", "\""))
            .map(name -> name.toLowerCase(Locale.ROOT))
            .toList();
    return new ForeignStandbyNames(
        hasCount ? Integer.parseInt(counted.group(1)) : Math.min(1, names.size()), names);
  }

  public boolean contains(String applicationName) {
    return names.contains(applicationName.toLowerCase(Locale.ROOT));
  }
}
