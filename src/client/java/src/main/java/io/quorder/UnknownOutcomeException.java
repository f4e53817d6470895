package io.quorder;

import java.util.List;

/**
 * The call may have had an effect, or may still have one.
 *
 * <p>To find out, repeat the call with {@link #requestId} on the same client. The client remembers
 * the id, and reports no refusal of the repeat while the first call may still be executed. To
 * repeat a batch that is not atomic, give each operation its id from {@link #requestIds}.
 */
public final class UnknownOutcomeException extends QuorderException {
  private static final long serialVersionUID = 1L;

  private final transient List<BatchResult> results;

  UnknownOutcomeException(Fault fault, List<BatchResult> results) {
    super(fault);
    this.results = results;
  }

  /**
   * Returns the known results of a batch that is not atomic. The list is empty if no answer
   * arrived.
   */
  public List<BatchResult> results() {
    return results == null ? List.of() : results;
  }
}
