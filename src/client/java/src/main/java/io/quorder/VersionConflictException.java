package io.quorder;

/** The expected version, state or capacity differs from the present one. */
public final class VersionConflictException extends RefusedException {
  private static final long serialVersionUID = 1L;

  VersionConflictException(Fault fault) {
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
