package io.quorder;

import java.util.Map;

/** The changes and options of a manual correction. */
public final class AmendOptions extends Options<AmendOptions> {

  /** Moves the order to this state. */
  public AmendOptions state(String state) {
    return param("state", state);
  }

  /** Sets attributes; null removes one. */
  public AmendOptions attributes(Map<String, ?> attributes) {
    return param("attributes", attributes);
  }

  /** Moves the order to this version of its machine. */
  public AmendOptions machineVersion(long version) {
    return param("machine_version", version);
  }

  /** Refuses the write unless the order has this version. */
  public AmendOptions expectVersion(long version) {
    return param("expect_version", version);
  }

  /**
   * Sets the id by which the cluster recognises a repeat. The default is random, and covers only
   * the retries of this call.
   */
  public AmendOptions requestId(String id) {
    return param("request_id", id);
  }

  /** Stores a trace context with the event. */
  public AmendOptions trace(String trace) {
    return param("trace", trace);
  }

  /** Names the person or program that sends the command. */
  public AmendOptions actor(String actor) {
    return param("actor", actor);
  }
}
