package io.quorder;

import java.util.List;

/** Selects refused operations. */
public final class RefusalOptions extends Options<RefusalOptions> {

  /** Selects those of one machine. */
  public RefusalOptions machine(String machine) {
    return param("machine", machine);
  }

  /** Selects those of one order. */
  public RefusalOptions order(String id) {
    return param("id", id);
  }

  /** Selects those with these error codes. */
  public RefusalOptions codes(String... codes) {
    return param("codes", List.of(codes));
  }

  /** Lets any node answer from its own copy, which may be stale. */
  public RefusalOptions local() {
    return param("consistency", "local");
  }

  /**
   * Waits until the node has this event, so that a local read sees the write with this {@link
   * Receipt#seq}.
   */
  public RefusalOptions minSeq(long seq) {
    return param("min_seq", seq);
  }
}
