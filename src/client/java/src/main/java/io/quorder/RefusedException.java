package io.quorder;

/**
 * The cluster refused the call. It had no effect and will have none, even if it was sent
 * repeatedly.
 */
public non-sealed class RefusedException extends QuorderException {
  private static final long serialVersionUID = 1L;

  RefusedException(Fault fault) {
    super(fault);
  }

  /** Returns the position of the refused operation in an atomic batch, or -1. */
  public final int index() {
    return details().get("index") instanceof Long index ? index.intValue() : -1;
  }

  /** Returns the id of another order that refused an effect of this command, or null. */
  public final String order() {
    return fields().string("order");
  }
}
