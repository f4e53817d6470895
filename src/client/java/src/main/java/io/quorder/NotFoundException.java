package io.quorder;

/** An order, a machine or another object does not exist. */
public final class NotFoundException extends RefusedException {
  private static final long serialVersionUID = 1L;

  NotFoundException(Fault fault) {
    super(fault);
  }

  /** Returns the kind of the object, such as "order". */
  public String what() {
    return fields().string("what");
  }
}
