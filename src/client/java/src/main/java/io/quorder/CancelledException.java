package io.quorder;

/** The calling thread was interrupted. */
public final class CancelledException extends FailedException {
  private static final long serialVersionUID = 1L;

  CancelledException(Fault fault) {
    super(fault);
  }
}
