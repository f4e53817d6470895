package io.quorder;

/**
 * Confines a call to one epoch, because a restored cluster reuses the versions of its orders.
 *
 * @param epoch the required epoch, or 0 for a take, which learns it
 * @param runningAt a time at which the cluster had executed its first entry
 */
record Fence(long epoch, long runningAt) {
  /** The epoch of a new cluster before its first entry. Clusters of old releases keep it. */
  private static final long FIRST_EPOCH = 1;

  static Fence of(long epoch) {
    return new Fence(epoch, -1);
  }

  /** Reports whether the call must wait for a later hello, because the cluster was starting. */
  boolean awaitsHello(Node node) {
    return node.epoch == 0 || (node.epoch == FIRST_EPOCH && node.epochAskedAt <= runningAt);
  }

  boolean admits(Node node) {
    return epoch == 0 || epoch == node.epoch;
  }
}
