package io.quorder;

/** A node sent an invalid message. */
public final class InvalidAnswerException extends FailedException {
  private static final long serialVersionUID = 1L;

  InvalidAnswerException(Fault fault) {
    super(fault);
  }
}
