package io.quorder;

/** Options for setting a capacity. */
public final class ResourceOptions extends Options<ResourceOptions> {

  /** Refuses the write unless the resource has this capacity. */
  public ResourceOptions expectCapacity(long capacity) {
    return param("expect_capacity", capacity);
  }
}
