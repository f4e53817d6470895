package io.quorder;

/**
 * Something that orders use and that has a limited capacity.
 *
 * @param name its name
 * @param capacity the number of units that exist
 * @param held the number of units that orders hold
 * @param available the number of free units
 * @param heldBy the first order that holds it; null if it is free or its kind has counts
 */
public record Resource(String name, long capacity, long held, long available, String heldBy) {
  static Resource of(Fields from) {
    return new Resource(
        from.string("name"),
        from.integer("capacity"),
        from.integer("held"),
        from.integer("available"),
        from.string("held_by"));
  }
}
