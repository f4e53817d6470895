package io.quorder;

/** Another live order has the same value of a unique attribute. */
public final class NotUniqueException extends RefusedException {
  private static final long serialVersionUID = 1L;

  NotUniqueException(Fault fault) {
    super(fault);
  }

  /** Returns the name of the attribute. */
  public String attribute() {
    return fields().string("attribute");
  }

  /** Returns the id of the other order. */
  public String heldBy() {
    return fields().string("held_by");
  }
}
