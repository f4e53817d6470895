package io.quorder;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Decides whether another client's event has edited the order of a running job. */
final class Edits {
  private Edits() {}

  /**
   * A migration is an edit only if it replaces or drops a value. Its event shows a rename as a
   * removal, and the same value under a new name.
   */
  static boolean isEdit(Event event, Map<String, Object> before) {
    if (!event.migration()) {
      return !event.attributes().isEmpty();
    }
    List<Object> added = new ArrayList<>();
    List<Object> removed = new ArrayList<>();
    for (Map.Entry<String, Object> change : event.attributes().entrySet()) {
      Object old = before.get(change.getKey());
      if (old == null) {
        added.add(change.getValue());
      } else if (change.getValue() == null) {
        removed.add(old);
      } else {
        return true;
      }
    }
    return !removed.stream().allMatch(added::remove);
  }
}
