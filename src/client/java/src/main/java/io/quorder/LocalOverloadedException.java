package io.quorder;

/** The client has reached its limit of calls in progress. */
public final class LocalOverloadedException extends FailedException {
  private static final long serialVersionUID = 1L;

  LocalOverloadedException(Fault fault) {
    super(fault);
  }
}
