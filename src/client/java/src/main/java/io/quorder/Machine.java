package io.quorder;

import java.util.List;
import java.util.Map;

/**
 * A stored definition.
 *
 * @param machine the name of the machine
 * @param version its version
 * @param checksum the checksum of the definition, in hex
 * @param source the definition in YAML; null after storing it
 * @param changed whether this call has stored it
 * @param warnings valid parts that may be mistakes, each with "line", "column" and "why"
 */
public record Machine(
    String machine,
    long version,
    String checksum,
    String source,
    boolean changed,
    List<Map<String, Object>> warnings) {
  static Machine of(Fields from) {
    return new Machine(
        from.string("machine"),
        from.integer("version"),
        from.string("checksum"),
        from.string("source"),
        from.bool("changed"),
        from.maps("warnings"));
  }
}
