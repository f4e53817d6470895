package io.quorder;

import java.time.Duration;
import java.util.Map;

/** Options for taking orders from a queue. */
public final class TakeOptions extends Options<TakeOptions> {

  // generated: setters (tools/generator/update)

  /** Values to set; null removes an attribute. */
  public TakeOptions attributes(Map<String, ?> attributes) {
    return param("attributes", attributes);
  }

  /** Only orders with all these attributes. */
  public TakeOptions match(Map<String, ?> match) {
    return param("match", match);
  }

  /** The number of orders to take; default: 1. From 1 to 100. */
  public TakeOptions limit(int limit) {
    return param("limit", limit);
  }

  /** How long to wait for a result; default: 0. From 0 to 60,000 ms. */
  public TakeOptions maxWait(Duration maxWait) {
    return param("wait_ms", maxWait.toMillis());
  }

  /** The person or program that sends the command. */
  public TakeOptions actor(String actor) {
    return param("actor", actor);
  }

  // end
}
