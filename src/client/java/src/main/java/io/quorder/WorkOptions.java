package io.quorder;

import java.time.Duration;
import java.util.Map;

/** Options of the worker of a queue. */
public final class WorkOptions extends Options<WorkOptions> {
  String done;
  String failed;
  String heartbeat;
  int concurrency = 1;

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

  /** Takes only orders with all these attributes. They must be indexed or unique. */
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

  /** Returns after this time without jobs, pauses and orders. The default is never. */
  public WorkOptions idleTimeout(Duration time) {
    return param("wait_ms", time.toMillis());
  }
}
