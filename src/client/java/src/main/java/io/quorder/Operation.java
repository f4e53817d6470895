package io.quorder;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A creation or a transition in a batch, or in the result of an {@link OperationHandler}. It has
 * its own copy of the attributes, but shares the lists and maps in them.
 */
public final class Operation {
  private final Map<String, Object> params;

  private Operation(
      String op,
      String id,
      String key,
      String value,
      Map<String, ?> attributes,
      WriteOptions options) {
    params =
        options
            .command(op)
            .with("op", op)
            .with("id", id)
            .with(key, value)
            .withAttributes(attributes == null ? null : new HashMap<>(attributes))
            .params;
  }

  /** Creates an order. */
  public static Operation create(String id, String machine, Map<String, ?> attributes) {
    return create(id, machine, attributes, new WriteOptions());
  }

  /** Creates an order. Only a batch that is not atomic accepts a request id in the options. */
  public static Operation create(
      String id, String machine, Map<String, ?> attributes, WriteOptions options) {
    return new Operation("create", id, "machine", machine, attributes, options);
  }

  /** Sends an event without attributes to an order. */
  public static Operation send(String id, String event) {
    return send(id, event, Map.of());
  }

  /** Sends an event to an order. */
  public static Operation send(String id, String event, Map<String, ?> attributes) {
    return send(id, event, attributes, new WriteOptions());
  }

  /**
   * Sends an event to an order. Only a batch that is not atomic accepts a request id in the
   * options.
   */
  public static Operation send(
      String id, String event, Map<String, ?> attributes, WriteOptions options) {
    return new Operation("transition", id, "event", event, attributes, options);
  }

  static List<Map<String, Object>> paramsOf(List<Operation> operations) {
    return operations.stream().map(one -> one.params).toList();
  }

  @Override
  public String toString() {
    return "Operation" + params;
  }
}
