package io.quorder;

/** The call did not succeed in time or could not be sent. It certainly had no effect. */
public non-sealed class FailedException extends QuorderException {
  private static final long serialVersionUID = 1L;

  FailedException(Fault fault) {
    super(fault);
  }

  /** Reports whether the cluster is unavailable, so that the same call may succeed later. */
  final boolean isOutage() {
    return number() < 500
        || this instanceof UnreachableException
        || this instanceof InvalidAnswerException;
  }
}
