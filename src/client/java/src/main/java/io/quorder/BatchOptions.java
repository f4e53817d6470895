package io.quorder;

/** Options of a batch. */
public final class BatchOptions extends Options<BatchOptions> {

  /** Executes all operations or none. */
  public BatchOptions atomic() {
    return param("atomic", true);
  }

  /**
   * Sets the id by which the cluster recognises a repeat of an atomic batch. The default is random,
   * and covers only the retries of this call.
   */
  public BatchOptions requestId(String id) {
    return param("request_id", id);
  }

  /** Stores a trace context with the event. */
  public BatchOptions trace(String trace) {
    return param("trace", trace);
  }
}
