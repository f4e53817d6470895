package io.quorder;

import java.util.List;
import java.util.Map;

/**
 * How long the cluster keeps data.
 *
 * @param machines the machines, each with "machine", "keep", "first_seq", "orders" and "complete"
 * @param holds the holds, each with "name", "seq" and "machine"
 */
public record Retention(List<Map<String, Object>> machines, List<Map<String, Object>> holds) {
  static Retention of(Fields from) {
    return new Retention(from.maps("machines"), from.maps("holds"));
  }
}
