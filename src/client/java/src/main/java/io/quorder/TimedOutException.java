package io.quorder;

/** The time of the call ran out. */
public final class TimedOutException extends FailedException {
  private static final long serialVersionUID = 1L;

  TimedOutException(Fault fault) {
    super(fault);
  }
}
