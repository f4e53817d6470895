package io.quorder;

import java.time.Instant;

/**
 * The effect of a write.
 *
 * @param id the id of the order
 * @param machine the name of the machine
 * @param machineVersion the version of the machine
 * @param event the event that was sent, or "create" or "@amend"
 * @param from the state before; null for a creation
 * @param to the state after
 * @param version the version of the order after the event
 * @param seq the number of the event in the cluster
 * @param at the time of the event
 * @param epoch the epoch of the feed
 * @param replayed whether the request was a repeat, so that this is the receipt of the first
 *     request
 * @param chosen the value that {@link WriteOptions#firstOf} selected, or null
 */
public record Receipt(
    String id,
    String machine,
    long machineVersion,
    String event,
    String from,
    String to,
    long version,
    long seq,
    Instant at,
    long epoch,
    boolean replayed,
    Object chosen) {
  static Receipt of(Fields from) {
    return new Receipt(
        from.string("id"),
        from.string("machine"),
        from.integer("machine_version"),
        from.string("event"),
        from.string("from"),
        from.string("to"),
        from.integer("version"),
        from.integer("seq"),
        from.time("at"),
        from.integer("epoch"),
        from.bool("replayed"),
        from.get("chosen"));
  }
}
