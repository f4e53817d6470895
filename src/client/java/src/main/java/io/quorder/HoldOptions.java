package io.quorder;

import java.util.List;

/** The scope of a hold. By default, it keeps all data that still exists. */
public final class HoldOptions extends Options<HoldOptions> {

  // generated: setters (tools/generator/update)

  /**
   * Keep the events after this one; default: all that exist. Orders that ended after it are kept
   * too.
   */
  public HoldOptions seq(long seq) {
    return param("seq", seq);
  }

  /** Keeps only the data of this machine. */
  public HoldOptions machine(String machine) {
    return param("machine", machine);
  }

  /** The hazards that do not prevent the change. */
  public HoldOptions accept(String... accept) {
    return param("accept", List.of(accept));
  }

  // end
}
