package io.quorder;

import java.util.List;
import java.util.Map;

/** Options of a creation or a transition. */
public final class WriteOptions extends Options<WriteOptions> {

  /**
   * Sets the id by which the cluster recognises a repeat. The default is random, and covers only
   * the retries of this call.
   */
  public WriteOptions requestId(String id) {
    return param("request_id", id);
  }

  /** Stores a trace context with the event. */
  public WriteOptions trace(String trace) {
    return param("trace", trace);
  }

  /** Names the person or program that sends the command. */
  public WriteOptions actor(String actor) {
    return param("actor", actor);
  }

  /** Stores a comment with the event. */
  public WriteOptions reason(String reason) {
    return param("reason", reason);
  }

  /** Refuses the write unless the order has this version. */
  public WriteOptions expectVersion(long version) {
    return param("expect_version", version);
  }

  /** Refuses a transition unless the order is in this state. */
  public WriteOptions expectState(String state) {
    return param("expect_state", state);
  }

  /** Creates the order with this version of its machine instead of the latest. */
  public WriteOptions machineVersion(long version) {
    return param("machine_version", version);
  }

  /**
   * Sets an attribute to the first candidate whose resources are free. A candidate is a name, a
   * list of names, or a map from names to counts.
   */
  public WriteOptions firstOf(String attribute, List<?> candidates) {
    return param("first_of", Map.of(attribute, candidates));
  }
}
