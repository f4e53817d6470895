package io.quorder;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * An order. The values of attributes are String, Long, Double, Boolean, List and Map. A time is a
 * Long: see {@link Times}.
 *
 * @param id the id of the order
 * @param machine the name of the machine
 * @param machineVersion the version of the machine
 * @param state the name of its state
 * @param version the version of its last event
 * @param attributes all its attributes
 * @param createdAt when it was created
 * @param updatedAt the time of its last event
 * @param enteredAt when it entered its state
 * @param seq the number of its last event in the cluster
 * @param isFinal whether the order has ended
 * @param allowed the events that its state accepts, sorted
 * @param deadline the timeout of its state, or null
 */
public record Order(
    String id,
    String machine,
    long machineVersion,
    String state,
    long version,
    Map<String, Object> attributes,
    Instant createdAt,
    Instant updatedAt,
    Instant enteredAt,
    long seq,
    boolean isFinal,
    List<String> allowed,
    Deadline deadline) {
  static Order of(Fields from) {
    return new Order(
        from.string("id"),
        from.string("machine"),
        from.integer("machine_version"),
        from.string("state"),
        from.integer("version"),
        from.map("attributes"),
        from.time("created_at"),
        from.time("updated_at"),
        from.time("entered_at"),
        from.integer("seq"),
        from.bool("final"),
        from.strings("allowed"),
        from.object("deadline", Deadline::of));
  }
}
