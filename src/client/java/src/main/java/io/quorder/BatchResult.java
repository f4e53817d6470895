package io.quorder;

/**
 * The result of one operation of a batch.
 *
 * @param receipt the receipt, or null if the operation did not succeed
 * @param error the error, or null if the operation succeeded
 */
public record BatchResult(Receipt receipt, QuorderException error) {
  static BatchResult of(Fields from) {
    return new BatchResult(
        from.object("receipt", Receipt::of), (QuorderException) from.get("error"));
  }

  /** Returns the receipt, or throws the error. */
  public Receipt orElseThrow() {
    if (error != null) {
      throw error;
    }
    return receipt;
  }
}
