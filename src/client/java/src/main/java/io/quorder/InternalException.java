package io.quorder;

/** A node has a defect; its log has the details. */
public final class InternalException extends FailedException {
  private static final long serialVersionUID = 1L;

  InternalException(Fault fault) {
    super(fault);
  }
}
