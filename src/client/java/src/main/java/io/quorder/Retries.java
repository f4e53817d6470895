package io.quorder;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The retry schedule of a queue worker. The leader applies the backoff; the worker tracks it only
 * to decide when it may return.
 */
final class Retries {
  /** Added to a delay, because the leader uses another clock. */
  private static final long DUE_MARGIN_MS = 100;

  /** Further orders share one entry. */
  private static final int MAX_PENDING = 10_000;

  private final String failed;
  private final List<Long> schedule;
  private final boolean areAwaited;

  /** The end of each backoff, by order id. Guarded by this. */
  private final Map<String, Long> pending = new HashMap<>();

  Retries(WorkOptions options, boolean hasIdleTimeout) {
    failed = options.failed;
    // Without a distinct failure event, an order that returns may be in a healthy cycle.
    schedule = failed == null || failed.equals(options.done) ? List.of() : options.retryMillis;
    areAwaited = options.waitsForRetries && hasIdleTimeout && hasBackoff();
  }

  boolean hasBackoff() {
    return !schedule.isEmpty();
  }

  void configure(Command take) {
    take.with("failed", failed).with("retry_ms", schedule);
  }

  synchronized boolean arePending() {
    return !pending.isEmpty();
  }

  /** Notes a job's own event that has returned its order to the queue. */
  synchronized void recordReturn(String id, long attempt, String event) {
    if (areAwaited && event.equals(failed)) {
      long delay = schedule.get((int) Math.min(attempt, schedule.size()) - 1);
      String key = pending.size() < MAX_PENDING ? id : "";
      pending.merge(key, Clock.now() + delay + DUE_MARGIN_MS, Math::max);
    }
  }

  synchronized void recordTake(List<Order> orders, long sentAt) {
    orders.forEach(order -> pending.remove(order.id()));
    if (orders.isEmpty()) {
      // The orders that were due have left the queue, or are no longer eligible.
      pending.values().removeIf(due -> due <= sentAt);
    }
  }
}
