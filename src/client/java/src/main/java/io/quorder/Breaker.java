package io.quorder;

/**
 * The circuit breaker that slows a queue worker down while all its jobs fail. A failure is terminal
 * unless the cluster has reported that the order can return to its queue.
 */
final class Breaker {
  // The failures without a success that open the breaker, and the resulting time between starts.
  private static final int RETRIED_FAILURES = 100;
  private static final long RETRIED_INTERVAL_MS = 200;
  private static final int TERMINAL_FAILURES = 2;
  private static final long MIN_TERMINAL_INTERVAL_MS = 1_000;
  private static final long MAX_TERMINAL_INTERVAL_MS = 60_000;

  private final boolean hasBackoff;
  private long retriedFailures;
  private long terminalFailures;
  private long interval;
  private long lastStart;

  Breaker(boolean hasBackoff) {
    this.hasBackoff = hasBackoff;
  }

  synchronized boolean isOpen() {
    return interval > 0;
  }

  synchronized long nextStart() {
    return lastStart + interval;
  }

  /**
   * Notes a take that has returned orders. A trial is a take that was sent while the breaker was
   * open. Only trials double the interval, so many jobs that fail together cause one short pause.
   */
  synchronized void recordStart(boolean isTrial) {
    lastStart = Clock.now();
    if (isTrial && terminalFailures >= TERMINAL_FAILURES) {
      interval = Math.min(2 * interval, MAX_TERMINAL_INTERVAL_MS);
    }
  }

  synchronized void recordSuccess() {
    retriedFailures = 0;
    terminalFailures = 0;
    interval = 0;
  }

  /** Returns whether this failure has opened the breaker. */
  synchronized boolean recordFailure(long attempt, boolean isRetried) {
    boolean wasOpen = isOpen();
    if (!isRetried) {
      terminalFailures++;
    } else if (attempt == 1 || !hasBackoff) { // Backoff already slows down known poison jobs.
      retriedFailures++;
    }
    if (terminalFailures >= TERMINAL_FAILURES) {
      interval = Math.max(interval, MIN_TERMINAL_INTERVAL_MS);
    } else if (retriedFailures >= RETRIED_FAILURES) {
      interval = RETRIED_INTERVAL_MS;
    }
    return isOpen() && !wasOpen;
  }
}
