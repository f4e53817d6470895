package io.quorder;

import java.util.List;
import java.util.Map;

/** The changes and options of a manual correction. */
public final class AmendOptions extends Options<AmendOptions> {

  // generated: setters (tools/generator/update)

  /** The new state; default: no change. */
  public AmendOptions state(String state) {
    return param("state", state);
  }

  /** Values to set; null removes an attribute. */
  public AmendOptions attributes(Map<String, ?> attributes) {
    return param("attributes", attributes);
  }

  /** The new version; default: no change. */
  public AmendOptions machineVersion(long machineVersion) {
    return param("machine_version", machineVersion);
  }

  /** The version that the order must have. */
  public AmendOptions expectVersion(long expectVersion) {
    return param("expect_version", expectVersion);
  }

  /**
   * The idempotency key, which makes retries safe. The default is random, and covers only the
   * retries of this call.
   */
  public AmendOptions requestId(String requestId) {
    return param("request_id", requestId);
  }

  /** Stored with the event and never interpreted, such as a W3C {@code traceparent}. */
  public AmendOptions trace(String trace) {
    return param("trace", trace);
  }

  /** The person or program that sends the command. */
  public AmendOptions actor(String actor) {
    return param("actor", actor);
  }

  /** The hazards that do not prevent the change. */
  public AmendOptions accept(String... accept) {
    return param("accept", List.of(accept));
  }

  // end
}
