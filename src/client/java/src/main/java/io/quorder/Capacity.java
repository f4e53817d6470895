package io.quorder;

/**
 * The result of setting the capacity of a resource.
 *
 * @param capacity the number of units that exist
 * @param held the number of units that orders hold
 */
public record Capacity(long capacity, long held) {
  static Capacity of(Fields from) {
    return new Capacity(from.integer("capacity"), from.integer("held"));
  }
}
