package io.quorder;

import java.time.Duration;

/** Options of a worker. */
public final class ConsumeOptions extends Options<ConsumeOptions> {

  /** Returns after this time without events. The default is never. */
  public ConsumeOptions idleTimeout(Duration time) {
    return param("wait_ms", time.toMillis());
  }

  /**
   * Leases up to this many events at a time. The default is 100, or the concurrency of the consumer
   * if that is higher.
   */
  public ConsumeOptions limit(int events) {
    return param("limit", events);
  }

  /** Identifies the worker to operators. */
  public ConsumeOptions actor(String actor) {
    return param("actor", actor);
  }
}
