package io.quorder;

import java.time.Instant;

/**
 * An event that a worker could not process.
 *
 * @param seq the number of the event
 * @param id the id of the order
 * @param attempts the number of failed deliveries
 * @param error the reason that the worker gave, or null
 * @param retryAt when the event is delivered again; null for a dead letter
 */
public record FailedEvent(long seq, String id, long attempts, String error, Instant retryAt) {
  static FailedEvent of(Fields from) {
    return new FailedEvent(
        from.integer("seq"),
        from.string("id"),
        from.integer("attempts"),
        from.string("error"),
        from.time("retry_at"));
  }
}
