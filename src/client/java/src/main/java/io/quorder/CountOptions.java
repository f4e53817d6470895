package io.quorder;

import java.util.Map;

/** Options for counting orders. */
public final class CountOptions extends Options<CountOptions> {

  /** Selects the orders that have all these values of indexed or unique attributes. */
  public CountOptions match(Map<String, ?> values) {
    return param("match", values);
  }

  /** Lets any node answer from its own copy, which may be stale. */
  public CountOptions local() {
    return param("consistency", "local");
  }

  /**
   * Waits until the node has this event, so that a local read sees the write with this {@link
   * Receipt#seq}.
   */
  public CountOptions minSeq(long seq) {
    return param("min_seq", seq);
  }
}
