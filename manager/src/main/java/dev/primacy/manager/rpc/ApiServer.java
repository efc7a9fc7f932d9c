package dev.primacy.manager.rpc;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.ports.CallerIdentity;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.util.MutableHandlerRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC server on a manager's {@code api} port. Its services change when the manager enters a
 * group, but the port stays open: systemd was already told that the manager is ready.
 */
public final class ApiServer implements AutoCloseable {
  private final ManagerSettings settings;
  private final MutableHandlerRegistry services = new MutableHandlerRegistry();
  // Without a group, there is no history.
  private volatile Consumer<RequestRecord> history = _ -> {};
  private volatile BiConsumer<CallerIdentity, String> onCall = (_, _) -> {};
  private volatile BooleanSupplier areStreamsLate = () -> false;
  private @Nullable Server server; // guarded by this

  public ApiServer(ManagerSettings settings) {
    this.settings = settings;
  }

  /** Sets the listeners for operators' requests, and for the caller and the host of each call. */
  public void setListeners(
      Consumer<RequestRecord> history, BiConsumer<CallerIdentity, String> onCall) {
    this.history = history;
    this.onCall = onCall;
  }

  /** Lets new subscribers wait while this is true. */
  public void yieldToStreams(BooleanSupplier areLate) {
    areStreamsLate = areLate;
  }

  /**
   * Serves these services in place of those with the same names. The first call opens the port.
   *
   * @throws IOException if the port cannot be opened, with the reason and the fix
   */
  public synchronized void serve(List<BindableService> added) throws IOException {
    added.forEach(services::addService);
    if (server == null) {
      var builder =
          ApiPort.createServerBuilder(
                  settings,
                  request -> history.accept(request),
                  (caller, host) -> onCall.accept(caller, host),
                  () -> areStreamsLate.getAsBoolean())
              .fallbackHandlerRegistry(services);
      server = PortOpener.open(settings.self().api(), "api", () -> builder.build().start());
    }
  }

  /** Lets each present service refuse its calls until it is replaced. Commands then wait. */
  public void refuseCalls() {
    ServerInterceptor refusing =
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            var refusal =
                Refusal.of(Refusal.Reason.NO_LEADER, settings.id() + " is entering its group")
                    .toException();
            call.close(refusal.getStatus(), Objects.requireNonNull(refusal.getTrailers()));
            return new ServerCall.Listener<>() {};
          }
        };
    services
        .getServices()
        .forEach(each -> services.addService(ServerInterceptors.intercept(each, refusing)));
  }

  @Override
  public synchronized void close() {
    if (server != null) {
      server.shutdownNow();
    }
  }
}
