package io.quorder;

/** As many orders use the resource as its capacity allows. */
public final class ResourceTakenException extends RefusedException {
  private static final long serialVersionUID = 1L;

  ResourceTakenException(Fault fault) {
    super(fault);
  }

  /** Returns the kind and name of the resource. */
  public String resource() {
    return fields().string("resource");
  }

  /** Returns the id of an order that holds it. */
  public String heldBy() {
    return fields().string("held_by");
  }
}
