package io.quorder;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** A method and its parameters, before they are encoded. */
final class Command {
  /** A request id or a lease, and the order or consumer to which it belongs. */
  record ScopedId(String scope, String id) {}

  /**
   * With a counter, this makes request ids unique without the cost of random bytes for each call.
   */
  private static final String ID_PREFIX = randomPrefix();

  private static final AtomicLong ID_COUNTER = new AtomicLong();

  final String method;
  private final Method traits;
  final Map<String, Object> params;

  /** Null selects the timeout of the client. */
  final Duration timeout;

  /** {@link Cluster#LEADER}, {@link Cluster#ANY} or an address. Null selects it by the method. */
  private String destination;

  /**
   * Whether the call is exempt from the client's limits. Feeds and workers make few calls at a
   * time, and must continue when other calls pile up.
   */
  boolean isExempt;

  /** Null if a node of any epoch may get the request. */
  Fence fence;

  Command(String method) {
    this(method, new HashMap<>(), null);
  }

  Command(String method, Map<String, Object> params, Duration timeout) {
    this.method = method;
    traits = Method.named(method);
    this.params = params;
    this.timeout = timeout;
  }

  private static String randomPrefix() {
    byte[] bytes = new byte[12];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  static String newRequestId() {
    return ID_PREFIX.concat(Long.toHexString(ID_COUNTER.incrementAndGet()));
  }

  /** Sets a parameter, or removes it if the value is null. */
  Command with(String key, Object value) {
    if (value == null) {
      params.remove(key);
    } else {
      params.put(key, value);
    }
    return this;
  }

  Command withAttributes(Map<String, ?> attributes) {
    return attributes == null || attributes.isEmpty() ? this : with("attributes", attributes);
  }

  Command to(String node) {
    destination = node;
    return this;
  }

  Command exempt() {
    isExempt = true;
    return this;
  }

  Command fenced(Fence limit) {
    fence = limit;
    return this;
  }

  /** Returns a command with the same method and parameters, and another time limit. */
  Command within(Duration limit) {
    return new Command(method, params, limit);
  }

  String destination() {
    if (destination != null) {
      return destination;
    }
    boolean local =
        traits.kind() == Method.Kind.LOCAL
            || ("local".equals(params.get("consistency")) && !isWrite());
    return local ? Cluster.ANY : Cluster.LEADER;
  }

  boolean isWrite() {
    return traits.kind() == Method.Kind.WRITE && !Boolean.TRUE.equals(params.get("dry_run"));
  }

  boolean isIdempotent() {
    return traits.repeat() == Method.Repeat.IDEMPOTENT;
  }

  /** Reports whether this is a batch whose operations succeed or fail independently. */
  boolean isIndependentBatch() {
    return traits.repeat() == Method.Repeat.BATCH_REQUEST
        && !Boolean.TRUE.equals(params.get("atomic"));
  }

  long waitMillis() {
    return params.get("wait_ms") instanceof Number wait
        ? Math.clamp(wait.longValue(), 0, Settings.MAX_MILLIS)
        : 0;
  }

  /**
   * Adds the missing request ids of a write. Returns the ids by which the cluster recognises a
   * repeat.
   */
  List<ScopedId> assignRequestIds() {
    return switch (traits.repeat()) {
      case NONE, IDEMPOTENT -> List.of();
      case ORDER_REQUEST -> scoped(params.get("id"), ensureRequestId(params));
      case CONSUMER_REQUEST -> scoped(params.get("name"), ensureRequestId(params));
      case LEASE -> scoped(params.get("name"), params.get("lease"));
      case BATCH_REQUEST -> assignOperationIds();
      case UNKNOWN -> scoped(params.get("id"), params.get("request_id"));
    };
  }

  private static Object ensureRequestId(Map<? super String, Object> params) {
    return params.computeIfAbsent("request_id", key -> newRequestId());
  }

  private static List<ScopedId> scoped(Object scope, Object id) {
    return id == null ? List.of() : List.of(new ScopedId(String.valueOf(scope), id.toString()));
  }

  private List<ScopedId> assignOperationIds() {
    Object shared = isIndependentBatch() ? null : ensureRequestId(params);
    if (!(params.get("operations") instanceof Collection<?> given)
        || given.isEmpty()
        || !given.stream().allMatch(Map.class::isInstance)) {
      return scoped(null, shared); // The node rejects the batch.
    }
    List<ScopedId> ids = new ArrayList<>();
    List<Object> operations = new ArrayList<>();
    for (Object one : given) {
      Map<Object, Object> operation = new HashMap<>((Map<?, ?>) one);
      ids.addAll(scoped(operation.get("id"), shared == null ? ensureRequestId(operation) : shared));
      operations.add(operation);
    }
    params.put("operations", operations);
    return ids;
  }

  /** Rejects a request that would interfere with the client's own use of a connection. */
  void validate() {
    if ((method.startsWith("feed.") && !method.equals("feed.read")) || method.startsWith("peer.")) {
      throw Fault.badRequest(
              "method", "call() cannot send `" + method + "`; feed() follows events.")
          .toException();
    }
    if (params.containsKey("timeout_ms")) {
      throw Fault.badRequest(
              "timeout_ms", "The client sets `timeout_ms`; use the option `timeout`.")
          .toException();
    }
  }
}
