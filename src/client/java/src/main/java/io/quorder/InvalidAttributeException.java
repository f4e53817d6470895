package io.quorder;

/** An attribute breaks a rule of the definition. */
public final class InvalidAttributeException extends RefusedException {
  private static final long serialVersionUID = 1L;

  InvalidAttributeException(Fault fault) {
    super(fault);
  }

  /** Returns the name of the attribute. */
  public String attribute() {
    return fields().string("attribute");
  }

  /** Returns the rule, such as "missing" or "type". */
  public String why() {
    return fields().string("why");
  }
}
