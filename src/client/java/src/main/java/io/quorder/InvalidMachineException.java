package io.quorder;

/** The definition is invalid. */
public final class InvalidMachineException extends RefusedException {
  private static final long serialVersionUID = 1L;

  InvalidMachineException(Fault fault) {
    super(fault);
  }

  /** Returns the line of the error. */
  public long line() {
    return fields().integer("line");
  }

  /** Returns the column of the error. */
  public long column() {
    return fields().integer("column");
  }

  /** Returns the reason. */
  public String why() {
    return fields().string("why");
  }
}
