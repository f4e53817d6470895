package io.quorder;

/**
 * The position of the feed no longer exists: the cluster was restored, or the events were removed.
 */
public final class PositionLostException extends RefusedException {
  private static final long serialVersionUID = 1L;

  PositionLostException(Fault fault) {
    super(fault);
  }

  /** Returns the present epoch. */
  public long epoch() {
    return fields().integer("epoch");
  }

  /** Returns the number of the oldest event. */
  public long firstSeq() {
    return fields().integer("first_seq");
  }

  /** Returns the number of the newest event. */
  public long highSeq() {
    return fields().integer("high_seq");
  }
}
