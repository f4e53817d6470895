package io.quorder;

/** The call did not succeed in time or could not be sent. It certainly had no effect. */
public non-sealed class FailedException extends QuorderException {
  private static final long serialVersionUID = 1L;

  FailedException(Fault fault) {
    super(fault);
  }

  /**
   * Reports whether the cluster is unavailable, so that the same call may succeed later. Until a
   * feed or a worker has had an answer, invalid answers and errors of TLS indicate wrong settings.
   */
  final boolean isOutage(boolean hasBegun) {
    if (this instanceof UnreachableException) {
      return hasBegun || !"security".equals(details().get("reason"));
    }
    return number() < 500 || (hasBegun && this instanceof InvalidAnswerException);
  }
}
