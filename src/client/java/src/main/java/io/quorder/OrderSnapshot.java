package io.quorder;

import java.util.Map;

/**
 * An order at the time when a worker leased one of its events.
 *
 * @param state the name of its state
 * @param version its version, which may be later than that of the event
 * @param attributes the attributes that the consumer includes
 */
public record OrderSnapshot(String state, long version, Map<String, Object> attributes) {
  static OrderSnapshot of(Fields from) {
    return new OrderSnapshot(from.string("state"), from.integer("version"), from.map("attributes"));
  }
}
