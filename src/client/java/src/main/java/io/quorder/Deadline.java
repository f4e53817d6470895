package io.quorder;

import java.time.Instant;

/**
 * The timeout of the state of an order.
 *
 * @param at when it is due
 * @param event the event that the cluster then sends
 */
public record Deadline(Instant at, String event) {
  static Deadline of(Fields from) {
    return new Deadline(from.time("at"), from.string("event"));
  }
}
