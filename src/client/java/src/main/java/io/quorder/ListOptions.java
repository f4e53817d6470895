package io.quorder;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Selects orders. They are sorted by the time at which they entered their state, or with a match by
 * the time of their creation.
 */
public final class ListOptions extends Options<ListOptions> {

  /** Selects the orders in this state. */
  public ListOptions state(String state) {
    return param("state", state);
  }

  /** Selects the orders in these states. */
  public ListOptions states(String... states) {
    return param("states", List.of(states));
  }

  /** Selects the orders that have all these values of indexed or unique attributes. */
  public ListOptions match(Map<String, ?> values) {
    return param("match", values);
  }

  /** Selects the live order that has this value of a unique attribute. */
  public ListOptions unique(String attribute, Object value) {
    return param("value", value).param("attribute", attribute);
  }

  /** Selects the orders that entered their state after this time. */
  public ListOptions enteredAfter(Instant time) {
    return param("entered_after", time);
  }

  /** Selects the orders that entered their state before this time. */
  public ListOptions enteredBefore(Instant time) {
    return param("entered_before", time);
  }

  /** Returns the newest order first. */
  public ListOptions descending() {
    return param("descending", true);
  }

  /** Lets any node answer from its own copy, which may be stale. */
  public ListOptions local() {
    return param("consistency", "local");
  }

  /**
   * Waits until the node has this event, so that a local read sees the write with this {@link
   * Receipt#seq}.
   */
  public ListOptions minSeq(long seq) {
    return param("min_seq", seq);
  }
}
