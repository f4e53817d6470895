package io.quorder;

import java.util.List;

/** The position and the filters of a feed. */
public final class FeedOptions extends Options<FeedOptions> {

  /**
   * Gives the epoch of a stored position, so that the cluster detects a position from before a
   * restore. 0 means that it is not known.
   */
  public FeedOptions epoch(long epoch) {
    return param("epoch", epoch == 0 ? null : epoch);
  }

  // generated: setters (tools/generator/update)

  /** The first event; 0 and 1: the oldest; default: the next. */
  public FeedOptions fromSeq(long fromSeq) {
    return param("from_seq", fromSeq);
  }

  /** Only events of these machines. */
  public FeedOptions machines(String... machines) {
    return param("machines", List.of(machines));
  }

  /** Only events that lead to these states. */
  public FeedOptions states(String... states) {
    return param("states", List.of(states));
  }

  /** Only events of these orders. */
  public FeedOptions ids(String... ids) {
    return param("ids", List.of(ids));
  }

  /** Only events of orders in these shards. */
  public FeedOptions shards(Integer... shards) {
    return param("shards", List.of(shards));
  }

  /** Omit "@import" events. */
  public FeedOptions skipImported() {
    return param("skip_imported", true);
  }

  /**
   * Only events with {@code levels} of these kinds or resources, such as {@code stock} or {@code
   * stock/mug}.
   */
  public FeedOptions resources(String... resources) {
    return param("resources", List.of(resources));
  }

  // end
}
