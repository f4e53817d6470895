package io.quorder;

/** The request id belongs to a request with other content. */
public final class RequestIdReusedException extends RefusedException {
  private static final long serialVersionUID = 1L;

  RequestIdReusedException(Fault fault) {
    super(fault);
  }

  /** Returns the number of the event of that request. */
  public long seq() {
    return fields().integer("seq");
  }
}
