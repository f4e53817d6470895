package io.quorder;

import java.util.List;

/** Selects refused operations. */
public final class RefusalOptions extends Options<RefusalOptions> {

  // generated: setters (tools/generator/update)

  /** Only refusals of this machine. */
  public RefusalOptions machine(String machine) {
    return param("machine", machine);
  }

  /** Only refusals of this order. */
  public RefusalOptions order(String order) {
    return param("id", order);
  }

  /** Only refusals with these error codes. */
  public RefusalOptions codes(String... codes) {
    return param("codes", List.of(codes));
  }

  /** Lets any node respond from its own copy, which may be stale. */
  public RefusalOptions local() {
    return param("consistency", "local");
  }

  /**
   * Wait until this node has applied this event. A local read then sees the write whose receipt has
   * this {@code seq}.
   */
  public RefusalOptions minSeq(long minSeq) {
    return param("min_seq", minSeq);
  }

  // end
}
