package dev.primacy.api;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.net.ConnectException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A manager's refusal to serve a call, with the reason. On the wire it is a {@code
 * google.rpc.Status} with an {@code ErrorInfo}. Callers branch on the reason; the message is for
 * people.
 *
 * @param details values that belong to the reason, such as {@code cluster} or {@code leader}
 */
public record Refusal(Reason reason, String message, Map<String, String> details) {

  private static final String DOMAIN = "primacy.dev";
  // The message is sent twice in the trailers, and a gRPC client accepts only 8 KiB of trailers.
  private static final int MAX_MESSAGE_LENGTH = 3000;

  /** Why a manager refuses a call. The names are part of the API's contract. */
  public enum Reason {
    /** Only the leader serves this call. The detail {@code leader} names it, if it is known. */
    NOT_LEADER(Status.Code.FAILED_PRECONDITION),
    /** No manager is leader now: try again. */
    NO_LEADER(Status.Code.UNAVAILABLE),
    UNKNOWN_CLUSTER(Status.Code.NOT_FOUND),
    UNKNOWN_NODE(Status.Code.NOT_FOUND),
    UNKNOWN_OPERATION(Status.Code.NOT_FOUND),
    NAME_TAKEN(Status.Code.ALREADY_EXISTS),
    /** The name breaks the grammar that all names follow. */
    BAD_NAME(Status.Code.INVALID_ARGUMENT),
    /** The message is not expected at this point, or lacks a required value. */
    BAD_MESSAGE(Status.Code.INVALID_ARGUMENT),
    /** The data directory belongs to another cluster. */
    FOREIGN_DATA(Status.Code.FAILED_PRECONDITION),
    /** The role or the limits of the caller's certificate do not allow this call. */
    NOT_ALLOWED(Status.Code.PERMISSION_DENIED),
    /** The caller's certificate is revoked. A new one takes effect only on a new channel. */
    REVOKED(Status.Code.PERMISSION_DENIED),
    /** Another agent already has a stream open for this node. */
    NODE_CLAIMED_TWICE(Status.Code.FAILED_PRECONDITION),
    /** Something else must be done first. The message says what. */
    NOT_READY(Status.Code.FAILED_PRECONDITION),
    /**
     * The obstacle may end by itself: try again. A request that changes a site's role may already
     * have saved its {@code source.hosts}.
     */
    TOO_EARLY(Status.Code.FAILED_PRECONDITION),
    /** The message names a risk. To accept it, repeat the request with {@code confirmed}. */
    NEEDS_CONFIRMATION(Status.Code.FAILED_PRECONDITION),
    /** The cluster has changed since the caller read its state. */
    STALE(Status.Code.ABORTED),
    /** The call may or may not have taken effect: check before trying again. */
    OUTCOME_UNKNOWN(Status.Code.UNKNOWN),
    /** The manager already serves as many calls as it can. */
    OVERLOADED(Status.Code.RESOURCE_EXHAUSTED),
    /** The caller or the manager is too old for the other. */
    UNSUPPORTED(Status.Code.UNIMPLEMENTED),
    /** A reason that this build does not know. */
    OTHER(Status.Code.UNKNOWN);

    private final Status.Code code;

    Reason(Status.Code code) {
      this.code = code;
    }

    /** Returns whether a client should repeat the same call soon. */
    public boolean isTransient() {
      return this == NO_LEADER || this == NOT_LEADER || this == OVERLOADED || this == TOO_EARLY;
    }

    private static Reason fromName(String name) {
      return Arrays.stream(values()).filter(r -> r.name().equals(name)).findFirst().orElse(OTHER);
    }
  }

  public Refusal {
    details = Map.copyOf(details);
  }

  public static Refusal of(Reason reason, String message) {
    return new Refusal(reason, message, Map.of());
  }

  public Refusal withDetail(String key, String value) {
    Map<String, String> more = new TreeMap<>(details);
    more.put(key, value);
    return new Refusal(reason, message, more);
  }

  /** The exception with which a service ends the call. A very long message is cut. */
  public StatusRuntimeException toException() {
    ErrorInfo info =
        ErrorInfo.newBuilder()
            .setDomain(DOMAIN)
            .setReason(reason.name())
            .putAllMetadata(details)
            .build();
    return StatusProto.toStatusRuntimeException(
        com.google.rpc.Status.newBuilder()
            .setCode(reason.code.value())
            .setMessage(
                message.length() > MAX_MESSAGE_LENGTH
                    ? message.substring(0, MAX_MESSAGE_LENGTH) + "..."
                    : message)
            .addDetails(Any.pack(info))
            .build());
  }

  /** The refusal that a failed call carries; empty if the call failed in another way. */
  public static Optional<Refusal> fromFailure(Throwable failure) {
    if (ConnectionRefusal.hasCaused(failure)) {
      return Optional.of(of(Reason.OVERLOADED, ConnectionRefusal.REASON));
    }
    com.google.rpc.Status status = StatusProto.fromThrowable(failure);
    return status == null
        ? Optional.empty()
        : status.getDetailsList().stream()
            .flatMap(detail -> unpackErrorInfo(detail).stream())
            .filter(info -> info.getDomain().equals(DOMAIN))
            .findFirst()
            .map(info ->
                new Refusal(
                    Reason.fromName(info.getReason()), status.getMessage(), info.getMetadataMap()));
  }

  /**
   * Whether a call that failed without a refusal has certainly had no effect: there was no
   * connection, or the manager does not serve the rpc.
   */
  public static boolean wasNotDelivered(StatusRuntimeException failure) {
    return failure.getCause() instanceof ConnectException
        || failure.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
  }

  private static Optional<ErrorInfo> unpackErrorInfo(Any detail) {
    try {
      return detail.is(ErrorInfo.class)
          ? Optional.of(detail.unpack(ErrorInfo.class))
          : Optional.empty();
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /** Refuses to change a cluster or a node that Primacy does not manage. */
  public static Refusal forObservedCluster(String subject, String cluster) {
    return of(
        Reason.NOT_READY,
        "%s is only observed, so nothing was done; to let Primacy manage it: primacy adopt %s"
            .formatted(subject, cluster));
  }
}
