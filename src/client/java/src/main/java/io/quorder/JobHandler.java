package io.quorder;

import java.util.Map;

/** Processes an order that a worker has taken from a queue. */
@FunctionalInterface
public interface JobHandler {
  /**
   * Returns the attributes of the event {@link WorkOptions#done}, or null. After an exception, the
   * worker sends {@link WorkOptions#failed}.
   */
  Map<String, ?> handle(Job job) throws Exception;
}
