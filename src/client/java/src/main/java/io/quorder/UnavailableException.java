package io.quorder;

/** The cluster has no leader or no majority. */
public final class UnavailableException extends FailedException {
  private static final long serialVersionUID = 1L;

  UnavailableException(Fault fault) {
    super(fault);
  }
}
