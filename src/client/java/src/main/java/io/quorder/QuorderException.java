package io.quorder;

import java.util.List;
import java.util.Map;

/**
 * The reason why a call did not succeed. The three direct subclasses state whether it had an
 * effect.
 */
public abstract sealed class QuorderException extends RuntimeException
    permits RefusedException, FailedException, UnknownOutcomeException {
  private static final long serialVersionUID = 1L;

  private final int number;
  private final String code;
  private final transient Map<String, Object> details;
  private String[] requestIds = {};

  QuorderException(Fault fault) {
    super(fault.message());
    number = fault.number();
    code = fault.code();
    details = fault.details();
  }

  /** Returns the number of the error in the protocol. Errors of the client begin at 600. */
  public final int number() {
    return number;
  }

  /** Returns the code of the error, such as "not_found". */
  public final String code() {
    return code;
  }

  /** Returns the details, with the keys of the protocol. They do not survive serialization. */
  public final Map<String, Object> details() {
    return details == null ? Map.of() : details;
  }

  /** Returns the request id of the call, or null unless it has exactly one. */
  public final String requestId() {
    return requestIds.length == 1 ? requestIds[0] : null;
  }

  /** Returns all request ids of the call. A batch that is not atomic has one for each operation. */
  public final List<String> requestIds() {
    return List.of(requestIds);
  }

  final Fields fields() {
    return new Fields(details());
  }

  final QuorderException withRequestIds(List<String> ids) {
    requestIds = ids.toArray(String[]::new);
    return this;
  }
}
