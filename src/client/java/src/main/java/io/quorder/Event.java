package io.quorder;

import java.time.Instant;
import java.util.Map;

/**
 * One change of an order.
 *
 * @param seq the number of the event in the cluster
 * @param epoch the epoch of the feed
 * @param id the id of the order
 * @param machine the name of the machine
 * @param machineVersion the version of the machine
 * @param shard the shard of the order
 * @param version the number of the event in the history of its order, from 1
 * @param event the event that was sent, or "create", "@import", "@amend" or "@forget"
 * @param from the state before; null for a creation
 * @param to the state after
 * @param at the time of the event
 * @param actor the person or program that sent the command, or null; "timer" for a timeout
 * @param reason the comment of the command, or null
 * @param requestId the request id of the command, or null
 * @param trace the trace of the command, or null
 * @param attributes the attributes that the event set, with null for removed ones
 * @param attempt the number of this delivery by a consumer, from 1; otherwise 0
 * @param order the order, if the consumer has {@link ConsumerConfig#include} and the order still
 *     exists; otherwise null
 * @param fields all keys of the protocol, such as "cause", "resources", "not_done" and "principal"
 */
public record Event(
    long seq,
    long epoch,
    String id,
    String machine,
    long machineVersion,
    long shard,
    long version,
    String event,
    String from,
    String to,
    Instant at,
    String actor,
    String reason,
    String requestId,
    String trace,
    Map<String, Object> attributes,
    long attempt,
    OrderSnapshot order,
    Map<String, Object> fields) {
  static Event of(Fields from) {
    return new Event(
        from.integer("seq"),
        from.integer("epoch"),
        from.string("id"),
        from.string("machine"),
        from.integer("machine_version"),
        from.integer("shard"),
        from.integer("version"),
        from.string("event"),
        from.string("from"),
        from.string("to"),
        from.time("at"),
        from.string("actor"),
        from.string("reason"),
        from.string("request_id"),
        from.string("trace"),
        from.map("attributes"),
        from.integer("attempt"),
        from.object("order", OrderSnapshot::of),
        from.values());
  }
}
