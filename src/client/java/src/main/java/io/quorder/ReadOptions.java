package io.quorder;

import java.time.Instant;

/** Options of a read. By default, a read is never stale. */
public final class ReadOptions extends Options<ReadOptions> {

  /** Lets any node answer from its own copy, which may be stale. */
  public ReadOptions local() {
    return param("consistency", "local");
  }

  /**
   * Waits until the node has this event, so that a local read sees the write with this {@link
   * Receipt#seq}.
   */
  public ReadOptions minSeq(long seq) {
    return param("min_seq", seq);
  }

  /** Reads a single order as it was at this time. */
  public ReadOptions asOf(Instant time) {
    return param("as_of", time);
  }
}
