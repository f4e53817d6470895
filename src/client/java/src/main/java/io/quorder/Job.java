package io.quorder;

import java.util.Map;

/**
 * An order that {@link QuorderClient#work} has taken. The job's <i>lease</i> is the order's stay in
 * the state that the take has entered. Any thread may use a job.
 */
public final class Job {
  private final JobLease lease;

  Job(JobLease lease) {
    this.lease = lease;
  }

  /** Returns the order as it was after the take. */
  public Order order() {
    return lease.order;
  }

  /**
   * Returns 1, plus the order's consecutive failures and timeouts in this queue. This is a lower
   * bound.
   */
  public long attempt() {
    return lease.attempt();
  }

  /**
   * Reports whether the worker has noticed that the lease is lost. The handler should then return,
   * because its result is discarded, and another worker may have the order.
   */
  public boolean isLost() {
    return lease.isLost();
  }

  /** Sends an event to the order, without attributes. */
  public Receipt send(String event) {
    return send(event, Map.of());
  }

  /** Sends an event to the order, with the default options. */
  public Receipt send(String event, Map<String, ?> attributes) {
    return send(event, attributes, new WriteOptions());
  }

  /**
   * Sends an event to the order, and waits during an outage unless the options have a timeout. If
   * the event moves the order to another state, the worker sends nothing more. The worker sets the
   * expected version.
   *
   * @throws VersionConflictException if the lease has ended
   */
  public Receipt send(String event, Map<String, ?> attributes, WriteOptions options) {
    return lease.send(event, attributes, options);
  }
}
