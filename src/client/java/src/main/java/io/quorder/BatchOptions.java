package io.quorder;

/** Options of a batch. */
public final class BatchOptions extends Options<BatchOptions> {

  // generated: setters (tools/generator/update)

  /** Execute all operations or none. */
  public BatchOptions atomic() {
    return param("atomic", true);
  }

  /**
   * The request id of an atomic batch. The default is random, and covers only the retries of this
   * call.
   */
  public BatchOptions requestId(String requestId) {
    return param("request_id", requestId);
  }

  /** Stored with the event and never interpreted, such as a W3C {@code traceparent}. */
  public BatchOptions trace(String trace) {
    return param("trace", trace);
  }

  // end
}
