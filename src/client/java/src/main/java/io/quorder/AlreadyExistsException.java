package io.quorder;

/** Another request has created the order. */
public final class AlreadyExistsException extends RefusedException {
  private static final long serialVersionUID = 1L;

  AlreadyExistsException(Fault fault) {
    super(fault);
  }

  /** Returns the version of the order. */
  public long version() {
    return fields().integer("version");
  }

  /** Returns the state of the order. */
  public String state() {
    return fields().string("state");
  }
}
