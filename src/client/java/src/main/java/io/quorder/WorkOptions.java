package io.quorder;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Options of the worker of a queue. */
public final class WorkOptions extends Options<WorkOptions> {
  // The protocol's limits for a retry schedule.
  private static final int MAX_DELAYS = 20;
  private static final Duration MAX_DELAY = Duration.ofDays(7);

  String done;
  String failed;
  String heartbeat;
  int concurrency = 1;
  List<Long> retryMillis = List.of(1_000L, 10_000L, 60_000L, 600_000L);
  boolean waitsForRetries = true;

  /** The event to send when the handler returns. */
  public WorkOptions done(String event) {
    done = event;
    return this;
  }

  /**
   * The event to send if the handler throws, {@link #done} is refused, or another client edits the
   * order. Without it, the timeout of the state returns the order.
   */
  public WorkOptions failed(String event) {
    failed = event;
    return this;
  }

  /**
   * The event to send after each third of the time from the take to the order's deadline. It should
   * stay in the state, and have {@code restart: true}.
   */
  public WorkOptions heartbeat(String event) {
    heartbeat = event;
    return this;
  }

  /** Runs up to this many handlers at a time. The default is 1. */
  public WorkOptions concurrency(int jobs) {
    if (jobs < 1) {
      throw new IllegalArgumentException("concurrency must be at least 1");
    }
    concurrency = jobs;
    return this;
  }

  /**
   * An order's backoff after each failure; the last delay repeats. Accepts up to 20 delays of at
   * most 7 days, and none disables backoff. The default is 1 s, 10 s, 1 min and 10 min. Backoff
   * needs a {@link #failed} that differs from {@link #done}.
   */
  public WorkOptions retry(Duration... delays) {
    if (delays.length > MAX_DELAYS
        || Arrays.stream(delays).anyMatch(d -> d.isNegative() || d.compareTo(MAX_DELAY) > 0)) {
      throw new IllegalArgumentException("retry accepts at most 20 delays, each from 0 to 7 days");
    }
    retryMillis = Arrays.stream(delays).map(Duration::toMillis).toList();
    return this;
  }

  /**
   * Whether the worker outlasts {@link #idleTimeout} while the orders of its failed jobs are in
   * backoff. The default is true; pass false to test a failing handler.
   */
  public WorkOptions waitForRetries(boolean waits) {
    waitsForRetries = waits;
    return this;
  }

  /** Takes only orders with all these attributes. */
  public WorkOptions match(Map<String, ?> match) {
    return param("match", match);
  }

  /** Values that the take sets; null removes an attribute. */
  public WorkOptions attributes(Map<String, ?> attributes) {
    return param("attributes", attributes);
  }

  /** The person or program that sends all events of the worker. */
  public WorkOptions actor(String actor) {
    return param("actor", actor);
  }

  /** Returns after this time without jobs, once no retry is pending. The default is never. */
  public WorkOptions idleTimeout(Duration time) {
    return param("wait_ms", time.toMillis());
  }
}
