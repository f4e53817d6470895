package io.quorder;

/** Options for setting a capacity. */
public final class ResourceOptions extends Options<ResourceOptions> {

  // generated: setters (tools/generator/update)

  /** The capacity that the resource must have before the change. */
  public ResourceOptions expectCapacity(long expectCapacity) {
    return param("expect_capacity", expectCapacity);
  }

  // end
}
