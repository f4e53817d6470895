package io.quorder;

/** The node that answered is not the leader. */
public final class NotLeaderException extends FailedException {
  private static final long serialVersionUID = 1L;

  NotLeaderException(Fault fault) {
    super(fault);
  }
}
