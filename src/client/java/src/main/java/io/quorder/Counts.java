package io.quorder;

import java.util.Map;

/**
 * The numbers of orders of a machine.
 *
 * @param states the number in each state that has orders
 * @param total their sum
 * @param complete false if the true numbers may be higher, which happens only with a match
 */
public record Counts(Map<String, Long> states, long total, boolean complete) {
  static Counts of(Fields from) {
    return new Counts(from.counts("states"), from.integer("total"), from.bool("complete"));
  }
}
