package io.quorder;

/** The client was closed. */
public final class ClosedException extends FailedException {
  private static final long serialVersionUID = 1L;

  ClosedException(Fault fault) {
    super(fault);
  }
}
