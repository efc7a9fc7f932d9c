package dev.primacy.cli;

import dev.primacy.cli.command.CommandContext;
import java.lang.reflect.Constructor;
import picocli.CommandLine;

/** Creates each command and gives it its context. */
record CommandFactory(CommandContext context) implements CommandLine.IFactory {

  @Override
  public <K> K create(Class<K> type) throws Exception {
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (constructor.getParameterCount() == 1
          && constructor.getParameterTypes()[0].equals(CommandContext.class)) {
        constructor.setAccessible(true); // the commands lie in other packages
        return type.cast(constructor.newInstance(context));
      }
    }
    return CommandLine.defaultFactory().create(type);
  }
}
