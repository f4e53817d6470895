package io.quorder;

/** A parameter is missing, unknown, out of its range or of the wrong type. */
public final class BadRequestException extends RefusedException {
  private static final long serialVersionUID = 1L;

  BadRequestException(Fault fault) {
    super(fault);
  }

  /** Returns the name of the parameter. */
  public String field() {
    return fields().string("field");
  }
}
