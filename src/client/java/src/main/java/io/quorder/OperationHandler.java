package io.quorder;

import java.util.List;

/** Processes the events of a consumer, with effects in the cluster that happen exactly once. */
@FunctionalInterface
public interface OperationHandler {
  /**
   * Returns operations, which the cluster executes in the same step in which it marks the event as
   * done. After an exception or a refused operation, the event is delivered again later.
   */
  List<Operation> handle(Event event) throws Exception;
}
