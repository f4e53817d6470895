package io.quorder;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/** An error as a value. Many calls can share one; each gets its own exception when it ends. */
record Fault(int number, String code, String message, Map<String, Object> details) {
  static final String SCANNING = "scanning";

  private static final int FIRST_TEMPORARY = 300;
  private static final int FIRST_INTERNAL = 500;

  /** Converts the error of an answer: {@code [number, sentence, details]}. */
  static Fault of(Object error) {
    List<?> parts = (List<?>) error;
    Fields details = Fields.of(parts.get(2));
    return new Fault(
        ((Long) parts.get(0)).intValue(),
        Objects.requireNonNull(details.string("code")),
        (String) parts.get(1),
        details.values());
  }

  static Fault badRequest(String field, String message) {
    return new Fault(100, "bad_request", message, Map.of("field", field));
  }

  /** A job has sent an event after the end of its lease. */
  static Fault leaseEnded(Order order) {
    return new Fault(
        203,
        "version_conflict",
        "The job no longer has the order `" + order.id() + "`.",
        Map.of("version", order.version(), "state", order.state()));
  }

  static Fault unknownOutcome(String message) {
    return new Fault(302, "unknown_outcome", message, Map.of());
  }

  static Fault timeout() {
    return new Fault(303, "timeout", "The call timed out before a node responded.", Map.of());
  }

  static Fault unreachable(String message) {
    return new Fault(600, "unreachable", message, Map.of());
  }

  /** A connection has failed because of TLS or the files for it. */
  static Fault security(String message) {
    return new Fault(600, "unreachable", message, Map.of("reason", "security"));
  }

  static Fault closed() {
    return new Fault(601, "closed", "The client is closed.", Map.of());
  }

  static Fault localOverloaded(String message) {
    return new Fault(602, "local_overloaded", message, Map.of());
  }

  static Fault protocol(String message) {
    return new Fault(603, "protocol", message, Map.of());
  }

  static Fault cancelled() {
    return new Fault(604, "cancelled", "The thread was interrupted.", Map.of());
  }

  static Fault wrongCluster(String message) {
    return new Fault(605, "wrong_cluster", message, Map.of());
  }

  boolean is(String other) {
    return code.equals(other);
  }

  /** Reports whether the effect of the copy that got this answer is unknown. */
  boolean isDoubtful() {
    return is("unknown_outcome") || (number >= FIRST_TEMPORARY && details.get("applied") == null);
  }

  /** Reports whether another copy of the request would get the same answer. */
  boolean isPermanent() {
    return number < FIRST_TEMPORARY || (number >= FIRST_INTERNAL && !isDoubtful());
  }

  /** Reports whether a right is missing. Nodes check rights before they look up the request id. */
  boolean isDenial() {
    return is("unauthorized") || is("forbidden");
  }

  /** Reports whether the node may have lost the leadership or its majority. */
  boolean suggestsLostLeadership() {
    return is("not_leader")
        || (is("unavailable") && !isScanning())
        || is("unknown_outcome")
        || is("timeout");
  }

  /** Reports whether a healthy leader needs more time to search the queue of a take. */
  boolean isScanning() {
    return is("unavailable") && SCANNING.equals(details.get("reason"));
  }

  /** Returns the address to which the node redirects the request, or null. */
  String leader() {
    return is("not_leader") && details.get("leader") instanceof String address ? address : null;
  }

  Fault withMessage(String other) {
    return new Fault(number, code, other, details);
  }

  /** Adds the name of a missing object to the message. Nodes report only its kind. */
  Fault naming(Map<String, Object> request) {
    // With `order`, the error concerns an effect on another order, which the request does not name.
    if (!is("not_found") || details.get("order") != null) {
      return this;
    }
    Fields error = new Fields(details);
    Map<String, Object> params = request;
    if (request.get("operations") instanceof List<?> all && error.integer("index") < all.size()) {
      params = Fields.of(all.get((int) error.integer("index"))).values();
    }
    String what = String.valueOf(error.string("what"));
    Object name =
        switch (what) {
          case "order" -> params.get("id");
          case "consumer" -> params.get("name");
          case "version" -> params.getOrDefault("machine_version", params.get("version"));
          default -> params.get(what);
        };
    if (name == null) {
      return this;
    }
    String thing = what.equals("version") ? "version " + name : what + " `" + name + "`";
    if (what.equals("kind")) {
      return withMessage("No machine uses resources of the " + thing + ".");
    }
    if (what.equals("order") && params.containsKey("as_of")) {
      return withMessage("The " + thing + " did not exist at that time.");
    }
    if (params.get("machine") == null || what.equals("machine") || what.equals("order")) {
      return withMessage("The " + thing + " does not exist.");
    }
    return withMessage("The machine `" + params.get("machine") + "` has no " + thing + ".");
  }

  QuorderException toException() {
    return switch (code) {
      // generated: errors (tools/generator/update)
      case "bad_request" -> new BadRequestException(this);
      case "unknown_method" -> new UnknownMethodException(this);
      case "unauthorized" -> new UnauthorizedException(this);
      case "forbidden" -> new ForbiddenException(this);
      case "not_found" -> new NotFoundException(this);
      case "already_exists" -> new AlreadyExistsException(this);
      case "invalid_transition" -> new InvalidTransitionException(this);
      case "version_conflict" -> new VersionConflictException(this);
      case "invalid_attribute" -> new InvalidAttributeException(this);
      case "not_unique" -> new NotUniqueException(this);
      case "request_id_reused" -> new RequestIdReusedException(this);
      case "resource_taken" -> new ResourceTakenException(this);
      case "insufficient" -> new InsufficientException(this);
      case "invalid_machine" -> new InvalidMachineException(this);
      case "position_lost" -> new PositionLostException(this);
      case "needs_consent" -> new NeedsConsentException(this);
      case "not_leader" -> new NotLeaderException(this);
      case "unavailable" -> new UnavailableException(this);
      case "timeout" -> new TimedOutException(this);
      case "overloaded" -> new OverloadedException(this);
      case "internal" -> new InternalException(this);
      case "unreachable" -> new UnreachableException(this);
      case "closed" -> new ClosedException(this);
      case "local_overloaded" -> new LocalOverloadedException(this);
      case "protocol" -> new InvalidAnswerException(this);
      case "wrong_cluster" -> new WrongClusterException(this);
      // end
      case "cancelled" -> new CancelledException(this);
      case "unknown_outcome" -> new UnknownOutcomeException(this, List.of());
      default -> number < FIRST_TEMPORARY ? new RefusedException(this) : new FailedException(this);
    };
  }
}
