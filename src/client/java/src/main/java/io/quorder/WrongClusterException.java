package io.quorder;

/** The nodes do not belong to the expected cluster, or the endpoints belong to two clusters. */
public final class WrongClusterException extends FailedException {
  private static final long serialVersionUID = 1L;

  WrongClusterException(Fault fault) {
    super(fault);
  }
}
