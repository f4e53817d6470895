package io.quorder;

/** Options for reading the events of an order. */
public final class HistoryOptions extends Options<HistoryOptions> {

  // generated: setters (tools/generator/update)

  /** The first event; default: 1, or the newest if {@code descending}. */
  public HistoryOptions fromVersion(long fromVersion) {
    return param("from_version", fromVersion);
  }

  /** Return the newest first. */
  public HistoryOptions descending() {
    return param("descending", true);
  }

  /** Lets any node respond from its own copy, which may be stale. */
  public HistoryOptions local() {
    return param("consistency", "local");
  }

  /**
   * Wait until this node has applied this event. A local read then sees the write whose receipt has
   * this {@code seq}.
   */
  public HistoryOptions minSeq(long minSeq) {
    return param("min_seq", minSeq);
  }

  // end
}
