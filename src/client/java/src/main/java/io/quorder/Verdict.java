package io.quorder;

/**
 * How a call continues after an answer, so that it has its effect exactly once.
 *
 * <p>A <i>copy</i> is one transmission of a request. A call sends one copy at a time, all with the
 * same request id. A copy is <i>in doubt</i> if its effect is unknown, and it is then <i>live</i>
 * until its timeout has passed: a node may still execute it. A refusal describes only the copy that
 * it answers, so it is not final while another copy is live. The call then waits until no copy is
 * live, and sends another. A refusal of that copy is final, because the cluster would have
 * recognised the request id of an executed one.
 *
 * <p>In a batch, the verdict that is declared last applies.
 */
enum Verdict {
  /** End the call with this result or error. */
  FINAL,
  /** Repeat it at the leader that the answer names. */
  REDIRECT,
  /** Repeat it after a pause. */
  RETRY,
  /** Repeat it when no copy is live. */
  RETRY_LATE,
  /**
   * End it with an unknown outcome: the effect of an earlier copy may be the reason for the
   * refusal.
   */
  UNKNOWN;

  /**
   * Judges an error.
   *
   * @param live whether an earlier copy of this write was live when the answered one was sent
   * @param unrecognised whether an earlier copy is in doubt, and the cluster cannot recognise a
   *     repeat
   */
  static Verdict of(Fault fault, boolean live, boolean unrecognised) {
    if (!fault.isPermanent()) {
      return fault.leader() == null ? RETRY : REDIRECT;
    }
    if (unrecognised) {
      return UNKNOWN;
    }
    return live ? RETRY_LATE : FINAL;
  }
}
