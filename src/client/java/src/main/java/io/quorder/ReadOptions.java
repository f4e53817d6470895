package io.quorder;

import java.time.Instant;

/** Options of a read. By default, a read is never stale. */
public final class ReadOptions extends Options<ReadOptions> {

  // generated: setters (tools/generator/update)

  /** Lets any node respond from its own copy, which may be stale. */
  public ReadOptions local() {
    return param("consistency", "local");
  }

  /**
   * Wait until this node has applied this event. A local read then sees the write whose receipt has
   * this {@code seq}.
   */
  public ReadOptions minSeq(long minSeq) {
    return param("min_seq", minSeq);
  }

  /** Read the order as of this time. Only for a single order. */
  public ReadOptions asOf(Instant asOf) {
    return param("as_of", asOf);
  }

  // end
}
