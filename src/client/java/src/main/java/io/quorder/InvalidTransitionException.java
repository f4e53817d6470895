package io.quorder;

import java.util.List;

/** The state of the order does not accept the event. */
public final class InvalidTransitionException extends RefusedException {
  private static final long serialVersionUID = 1L;

  InvalidTransitionException(Fault fault) {
    super(fault);
  }

  /** Returns the state of the order. */
  public String from() {
    return fields().string("from");
  }

  /** Returns the refused event. */
  public String event() {
    return fields().string("event");
  }

  /** Returns the events that the state accepts. */
  public List<String> allowed() {
    return fields().strings("allowed");
  }

  /** Returns the condition that was false, or null. */
  public String when() {
    return fields().string("when");
  }
}
