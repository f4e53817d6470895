package io.quorder;

import java.util.Map;

/** Options for counting orders. */
public final class CountOptions extends Options<CountOptions> {

  // generated: setters (tools/generator/update)

  /** Only orders with all these attributes. They must be indexed or unique. */
  public CountOptions match(Map<String, ?> match) {
    return param("match", match);
  }

  /** Lets any node respond from its own copy, which may be stale. */
  public CountOptions local() {
    return param("consistency", "local");
  }

  /**
   * Wait until this node has applied this event. A local read then sees the write whose receipt has
   * this {@code seq}.
   */
  public CountOptions minSeq(long minSeq) {
    return param("min_seq", minSeq);
  }

  // end
}
