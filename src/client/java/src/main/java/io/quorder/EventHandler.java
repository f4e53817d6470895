package io.quorder;

/** Processes the events of a consumer. */
@FunctionalInterface
public interface EventHandler {
  /** Processes an event. After an exception, the event is delivered again later. */
  void handle(Event event) throws Exception;
}
