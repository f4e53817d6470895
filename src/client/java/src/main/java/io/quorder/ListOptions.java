package io.quorder;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Selects orders. They are sorted by the time at which they entered their state, or with a match by
 * the time of their creation.
 */
public final class ListOptions extends Options<ListOptions> {

  /** Selects the live order that has this value of a unique attribute. */
  public ListOptions unique(String attribute, Object value) {
    return param("value", value).param("attribute", attribute);
  }

  // generated: setters (tools/generator/update)

  /** Only orders in this state. */
  public ListOptions state(String state) {
    return param("state", state);
  }

  /** Only orders in these states. */
  public ListOptions states(String... states) {
    return param("states", List.of(states));
  }

  /** Only orders with all these attributes. They must be indexed or unique. */
  public ListOptions match(Map<String, ?> match) {
    return param("match", match);
  }

  /** Only orders that entered their state later. */
  public ListOptions enteredAfter(Instant enteredAfter) {
    return param("entered_after", enteredAfter);
  }

  /** Only orders that entered their state earlier. */
  public ListOptions enteredBefore(Instant enteredBefore) {
    return param("entered_before", enteredBefore);
  }

  /** Return the newest first. */
  public ListOptions descending() {
    return param("descending", true);
  }

  /** Lets any node respond from its own copy, which may be stale. */
  public ListOptions local() {
    return param("consistency", "local");
  }

  /**
   * Wait until this node has applied this event. A local read then sees the write whose receipt has
   * this {@code seq}.
   */
  public ListOptions minSeq(long minSeq) {
    return param("min_seq", minSeq);
  }

  // end
}
