package io.quorder;

/** A queue or the disk of the cluster is full, or a rate limit is exceeded. */
public final class OverloadedException extends FailedException {
  private static final long serialVersionUID = 1L;

  OverloadedException(Fault fault) {
    super(fault);
  }
}
