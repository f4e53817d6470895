package io.quorder;

/** No node could be reached, or the connection was lost. */
public final class UnreachableException extends FailedException {
  private static final long serialVersionUID = 1L;

  UnreachableException(Fault fault) {
    super(fault);
  }
}
