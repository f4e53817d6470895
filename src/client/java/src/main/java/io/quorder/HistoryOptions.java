package io.quorder;

/** Options for reading the events of an order. */
public final class HistoryOptions extends Options<HistoryOptions> {

  /** Starts at this version. */
  public HistoryOptions fromVersion(long version) {
    return param("from_version", version);
  }

  /** Returns the newest event first. */
  public HistoryOptions descending() {
    return param("descending", true);
  }

  /** Lets any node answer from its own copy, which may be stale. */
  public HistoryOptions local() {
    return param("consistency", "local");
  }

  /**
   * Waits until the node has this event, so that a local read sees the write with this {@link
   * Receipt#seq}.
   */
  public HistoryOptions minSeq(long seq) {
    return param("min_seq", seq);
  }
}
