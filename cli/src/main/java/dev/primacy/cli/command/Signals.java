package dev.primacy.cli.command;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.function.Function;

/**
 * Calls a method on a signal that would otherwise end this process.
 *
 * <p>Java has no supported class for signals, and the compiler warns of {@code sun.misc.Signal}.
 * This build has no warnings, so the class is used by its name.
 */
public final class Signals {
  private Signals() {}

  /**
   * Installs a handler, unless the process ignores the signal. Returns what puts the former one
   * back.
   *
   * @param name such as {@code HUP}
   */
  @SuppressWarnings("ReferenceEquality") // a proxy is equal to itself only
  public static Runnable handle(String name, Runnable action) {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "handle" -> {
                action.run();
                yield null;
              }
              case "equals" -> proxy == arguments[0];
              case "hashCode" -> System.identityHashCode(proxy);
              default -> "SIG" + name;
            };
    Object former =
        install(
            name,
            type -> Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    return () -> install(name, _ -> former);
  }

  private static Object install(String name, Function<Class<?>, Object> handlerOfType) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> type = Class.forName("sun.misc.SignalHandler");
      return signal
          .getMethod("handle", signal, type)
          .invoke(
              null,
              signal.getConstructor(String.class).newInstance(name),
              handlerOfType.apply(type));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this Java cannot handle SIG" + name, e);
    }
  }
}
