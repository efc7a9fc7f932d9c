package dev.primacy.chaos;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import dev.primacy.core.reconciliation.Gate;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Worker;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.session.BackgroundSession;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds chains of calls that end in a change: a written file, a signal or a changing statement. It
 * reads the bytecode itself, because ArchUnit sees neither SQL nor the type of a lambda.
 */
final class ChangeRoutes {
  private static final Pattern CHANGING_CALL =
      Pattern.compile(
          """
          java.nio.file.Files.(write|delete|move|copy|create|set|newOutputStream|newBufferedWriter).*
          | java.nio.channels.FileChannel.(write|truncate|transferFrom)
          | java.io.(File.(delete|renameTo|mkdirs?) | FileOutputStream.* | RandomAccessFile.write.*)
          | java.sql.(Prepared)?Statement.execute(Update|Batch)?
          | java.lang.ProcessHandle.destroy.*
          | .*(Libc.kill.* | Postmaster.signal | SuperuserSession.execute | Gate.(Action|ChangeWithResult).run)
          | .*DurableFiles.(write|copy|move|delete|create).*
          """,
          Pattern.COMMENTS);
  private static final Pattern CHANGING_SQL =
      Pattern.compile(
          """
          \\s*(select|with)\\s.*pg_(terminate_backend | cancel_backend | promote | reload_conf | switch_wal
          | (create|copy|drop|sync)_\\w*slots? | replication_slot_advance | wal_replay_(pause|resume)
          | logical_emit_message | log_standby_snapshot | create_restore_point)\\(.*
          """,
          Pattern.COMMENTS | Pattern.DOTALL | Pattern.CASE_INSENSITIVE);
  private static final Pattern HARMLESS_SQL = Pattern.compile("set .*|checkpoint", Pattern.DOTALL);
  private static final Set<String> GATED =
      Set.of(Gate.Action.class.getName(), ChangeGate.ChangeWithResult.class.getName());
  private static final Set<String> BACKGROUND =
      Set.of(
          Worker.Round.class.getName(),
          ReconciliationRunner.Check.class.getName(),
          BackgroundTask.Work.class.getName(),
          BackgroundSession.Work.class.getName());

  private final JavaClasses classes;
  private final Set<String> exempt;
  private final Map<String, List<MethodModel>> parsed = new HashMap<>();

  private record Method(String owner, String name, String type) {}

  private record Visit(Method method, boolean gated) {}

  private record Route(Visit end, String text) {
    Route extend(Method next, boolean gated) {
      return new Route(
          new Visit(next, gated),
          text + " > " + next.owner().replaceFirst(".*\\.", "") + "." + next.name());
    }
  }

  /** The search does not enter the classes with the exempt simple names. */
  ChangeRoutes(JavaClasses classes, String... exempt) {
    this.classes = classes;
    this.exempt =
        classes.stream()
            .filter(type -> List.of(exempt).contains(type.getSimpleName()))
            .map(JavaClass::getName)
            .collect(Collectors.toSet());
  }

  /**
   * Returns the routes from any method of this class that do not pass the gate in the changing
   * thread.
   */
  List<String> findUngated(Class<?> start) {
    return find(start, name -> !name.startsWith("lambda$"), false);
  }

  /** Returns the routes from this method, also those through the gate. */
  List<String> findAll(Class<?> start, String method) {
    return find(start, method::equals, true);
  }

  /**
   * Returns the routes from the lambdas of this type that the class creates, also those through the
   * gate.
   */
  List<String> findAllFromLambdas(JavaClass creator, Class<?> type) {
    Deque<Route> open = new ArrayDeque<>();
    for (MethodModel model : parse(creator.getName())) {
      for (CodeElement element : model.code().map(CodeModel::elementList).orElse(List.of())) {
        if (element instanceof InvokeDynamicInstruction lambda
            && formatName(lambda.typeSymbol().returnType()).equals(type.getName())) {
          listBodies(lambda)
              .forEach(body -> open.add(new Route(new Visit(body, false), body.name())));
        }
      }
    }
    return search(open, true);
  }

  private List<String> find(Class<?> start, Predicate<String> names, boolean alsoGated) {
    Deque<Route> open = new ArrayDeque<>();
    for (MethodModel model : parse(start.getName())) {
      Method method =
          new Method(
              start.getName(), model.methodName().stringValue(), model.methodType().stringValue());
      if (names.test(method.name())) {
        open.add(new Route(new Visit(method, false), method.name()));
      }
    }
    if (open.isEmpty()) {
      throw new IllegalArgumentException("no such method in " + start);
    }
    return search(open, alsoGated);
  }

  private List<String> search(Deque<Route> open, boolean alsoGated) {
    Set<Visit> seen = new HashSet<>();
    List<String> found = new ArrayList<>();
    for (Route route = open.poll(); route != null; route = open.poll()) {
      Method method = route.end().method();
      if (exempt.contains(method.owner()) || seen.contains(route.end())) {
        continue;
      }
      List<CodeElement> code = readCode(method);
      boolean changes =
          CHANGING_CALL.matcher(method.owner() + "." + method.name()).matches()
              || code.stream().anyMatch(element -> hasText(element, CHANGING_SQL));
      if (changes && (alsoGated || !route.end().gated())) {
        found.add(route.text());
      } else {
        seen.add(route.end());
        follow(route, code, open);
      }
    }
    return found;
  }

  private void follow(Route route, List<CodeElement> code, Deque<Route> open) {
    boolean gated = route.end().gated();
    Method method = route.end().method();
    if (classes.contain(method.owner())) {
      JavaClass owner = classes.get(method.owner());
      (code.isEmpty()
              ? Stream.concat(owner.getSubclasses().stream(), owner.getRawSuperclass().stream())
              : owner.getSubclasses().stream())
          .forEach(other ->
              open.add(
                  route.extend(new Method(other.getName(), method.name(), method.type()), gated)));
      if (owner.isAssignableTo(Runnable.class)) {
        open.add(route.extend(new Method(method.owner(), "run", "()V"), false));
      }
    }
    boolean spawns =
        code.stream()
            .anyMatch(element ->
                element instanceof InvokeInstruction call
                    && formatName(call.owner().asSymbol()).equals(TaskSupervisor.class.getName()));
    boolean harmlessArgument = false;
    for (CodeElement element : code) {
      if (element instanceof InvokeInstruction call
          && !(harmlessArgument && call.name().equalsString("execute"))) {
        open.add(
            route.extend(
                new Method(
                    formatName(call.owner().asSymbol()),
                    call.name().stringValue(),
                    call.type().stringValue()),
                gated));
      } else if (element instanceof InvokeDynamicInstruction lambda) {
        String type = formatName(lambda.typeSymbol().returnType());
        for (Method body : listBodies(lambda)) {
          open.add(
              route.extend(
                  body, GATED.contains(type) || (gated && !spawns && !BACKGROUND.contains(type))));
        }
      }
      harmlessArgument = hasText(element, HARMLESS_SQL);
    }
  }

  private static List<Method> listBodies(InvokeDynamicInstruction lambda) {
    List<Method> bodies = new ArrayList<>();
    for (Object argument : lambda.bootstrapArgs()) {
      if (argument instanceof DirectMethodHandleDesc body) {
        bodies.add(
            new Method(formatName(body.owner()), body.methodName(), body.lookupDescriptor()));
      }
    }
    return bodies;
  }

  private static boolean hasText(CodeElement element, Pattern pattern) {
    List<?> constants =
        switch (element) {
          case ConstantInstruction constant -> List.of(constant.constantValue());
          case InvokeDynamicInstruction concatenation -> concatenation.bootstrapArgs();
          default -> List.of();
        };
    return constants.stream()
        .anyMatch(value -> value instanceof String text && pattern.matcher(text).matches());
  }

  private List<CodeElement> readCode(Method method) {
    return parse(method.owner()).stream()
        .filter(model ->
            model.methodName().equalsString(method.name())
                && model.methodType().equalsString(method.type()))
        .flatMap(model -> model.code().stream())
        .flatMap(code -> code.elementStream())
        .toList();
  }

  private List<MethodModel> parse(String name) {
    if (!classes.contain(name)) {
      return List.of();
    }
    return parsed.computeIfAbsent(
        name,
        _ -> {
          try (InputStream file =
              classes.get(name).getSource().orElseThrow().getUri().toURL().openStream()) {
            return ClassFile.of().parse(file.readAllBytes()).methods();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static String formatName(ClassDesc type) {
    return type.packageName() + "." + type.displayName();
  }
}
