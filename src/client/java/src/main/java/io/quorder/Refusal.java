package io.quorder;

import java.time.Instant;
import java.util.Map;

/**
 * An operation that the cluster has refused.
 *
 * @param at the time of the refusal
 * @param id the id of the order
 * @param event the refused event
 * @param code the code of the error
 * @param details the details of the error
 * @param actor the actor of the command, or null
 * @param requestId the request id of the command, or null
 */
public record Refusal(
    Instant at,
    String id,
    String event,
    String code,
    Map<String, Object> details,
    String actor,
    String requestId) {
  static Refusal of(Fields from) {
    return new Refusal(
        from.time("at"),
        from.string("id"),
        from.string("event"),
        from.string("code"),
        from.map("details"),
        from.string("actor"),
        from.string("request_id"));
  }
}
