package io.quorder;

/** The node does not have this method. */
public final class UnknownMethodException extends RefusedException {
  private static final long serialVersionUID = 1L;

  UnknownMethodException(Fault fault) {
    super(fault);
  }
}
