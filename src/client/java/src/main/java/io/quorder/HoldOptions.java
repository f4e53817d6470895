package io.quorder;

/** The scope of a hold. By default, it keeps all data that still exists. */
public final class HoldOptions extends Options<HoldOptions> {

  /** Keeps the events after this one, and the orders that ended after it. */
  public HoldOptions seq(long seq) {
    return param("seq", seq);
  }

  /** Keeps only the data of this machine. */
  public HoldOptions machine(String machine) {
    return param("machine", machine);
  }
}
