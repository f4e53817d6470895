package io.quorder;

import java.util.List;

/** The position and the filters of a feed. */
public final class FeedOptions extends Options<FeedOptions> {

  /** Starts at this event; 1 is the first. The default is the next new event. */
  public FeedOptions fromSeq(long seq) {
    return param("from_seq", seq);
  }

  /**
   * Gives the epoch of a stored position, so that the cluster detects a position from before a
   * restore. 0 means that it is not known.
   */
  public FeedOptions epoch(long epoch) {
    return param("epoch", epoch == 0 ? null : epoch);
  }

  /** Selects the events of these machines. */
  public FeedOptions machines(String... machines) {
    return param("machines", List.of(machines));
  }

  /** Selects the events that lead to these states. */
  public FeedOptions states(String... states) {
    return param("states", List.of(states));
  }

  /** Selects the events of these orders. */
  public FeedOptions ids(String... ids) {
    return param("ids", List.of(ids));
  }

  /** Selects the events of these shards. */
  public FeedOptions shards(Integer... shards) {
    return param("shards", List.of(shards));
  }

  /** Omits the events of imports. */
  public FeedOptions skipImported() {
    return param("skip_imported", true);
  }
}
