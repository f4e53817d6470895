package io.quorder;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Selects orders. They are sorted by the time at which they entered their state, or with a match by
 * the time of their creation. {@link #by} sorts them by an attribute instead.
 */
public final class ListOptions extends Options<ListOptions> {

  /** Selects the live order that has this value of a unique attribute. */
  public ListOptions unique(String attribute, Object value) {
    return param("value", value).param("attribute", attribute);
  }

  /** The earliest value of the timestamp in {@link #by} to include. */
  public ListOptions atLeast(Instant atLeast) {
    return param("at_least", atLeast);
  }

  /** Only earlier values of the timestamp in {@link #by}. */
  public ListOptions below(Instant below) {
    return param("below", below);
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

  /** Only orders with this indexed attribute, sorted by it. */
  public ListOptions by(String by) {
    return param("by", by);
  }

  /** Only values of {@code by} from this one on. */
  public ListOptions atLeast(long atLeast) {
    return param("at_least", atLeast);
  }

  /** Only values of {@code by} below this one. */
  public ListOptions below(long below) {
    return param("below", below);
  }

  /** Only values of {@code by} that begin like this. */
  public ListOptions prefix(String prefix) {
    return param("prefix", prefix);
  }

  /** Returns the newest first, or with {@code by} the highest value. */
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
