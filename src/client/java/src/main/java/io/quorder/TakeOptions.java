package io.quorder;

import java.time.Duration;
import java.util.Map;

/** Options for taking orders from a queue. */
public final class TakeOptions extends Options<TakeOptions> {

  /** Sends attributes with the event. */
  public TakeOptions attributes(Map<String, ?> attributes) {
    return param("attributes", attributes);
  }

  /** Selects the orders that have all these values of indexed or unique attributes. */
  public TakeOptions match(Map<String, ?> values) {
    return param("match", values);
  }

  /** Takes up to this many orders, at most 100. The default is 1. */
  public TakeOptions limit(int orders) {
    return param("limit", orders);
  }

  /** Waits this long for an order, at most a minute. The default is not to wait. */
  public TakeOptions maxWait(Duration time) {
    return param("wait_ms", time.toMillis());
  }

  /** Names the person or program that sends the command. */
  public TakeOptions actor(String actor) {
    return param("actor", actor);
  }
}
