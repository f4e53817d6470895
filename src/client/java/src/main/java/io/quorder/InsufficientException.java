package io.quorder;

/** The order needs more of a resource than is available. */
public final class InsufficientException extends RefusedException {
  private static final long serialVersionUID = 1L;

  InsufficientException(Fault fault) {
    super(fault);
  }

  /** Returns the kind and name of the resource. */
  public String resource() {
    return fields().string("resource");
  }

  /** Returns the number of free units. */
  public long available() {
    return fields().integer("available");
  }
}
