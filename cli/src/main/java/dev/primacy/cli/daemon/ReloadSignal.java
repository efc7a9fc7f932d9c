package dev.primacy.cli.daemon;

import dev.primacy.postgres.process.Libc;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/**
 * Calls a method on each SIGHUP. Without it, SIGHUP ends a Java process.
 *
 * <p>Java has no supported class for signals, and the compiler warns of {@code sun.misc.Signal}.
 * This build has no warnings, so the class is used by its name.
 */
final class ReloadSignal {

  private ReloadSignal() {}

  @SuppressWarnings("ReferenceEquality") // a proxy is equal to itself only
  static void installHandler(Runnable reload) {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "handle" -> {
                reload.run();
                yield null;
              }
              case "equals" -> proxy == arguments[0];
              case "hashCode" -> System.identityHashCode(proxy);
              default -> "SIGHUP";
            };
    Libc.stopIgnoring(Libc.SIGHUP);
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> type = Class.forName("sun.misc.SignalHandler");
      Object proxy = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
      signal
          .getMethod("handle", signal, type)
          .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), proxy);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this Java cannot handle SIGHUP", e);
    }
  }
}
