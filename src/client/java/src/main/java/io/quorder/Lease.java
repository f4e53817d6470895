package io.quorder;

import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The events of a lease and their results. Several threads may run {@link #work}; the events of one
 * order stay in sequence.
 */
final class Lease {
  private static final System.Logger LOG = System.getLogger("io.quorder");

  /**
   * After this time, the lease is reported as far as it has got. This limits how many handled
   * events are delivered again after a crash.
   */
  private static final long REPORT_AFTER_MS = 1_000;

  /** The limit of the protocol for the error of a failed event. */
  private static final int MAX_ERROR_BYTES = 256;

  /** An event and the result of its handler. */
  static final class Step {
    final Event event;

    /** The preceding event of the same order, or null. */
    final Step previous;

    boolean isStarted;
    boolean isDone;
    List<Operation> operations = List.of();
    String error;

    Step(Event event, Step previous) {
      this.event = event;
      this.previous = previous;
    }

    /**
     * Reports whether an earlier event of the order has failed. The cluster then delivers this one
     * again.
     */
    boolean isBlocked() {
      for (Step earlier = previous; earlier != null; earlier = earlier.previous) {
        if (earlier.error != null) {
          return true;
        }
      }
      return false;
    }
  }

  private final String consumer;
  private final OperationHandler handler;
  private final BooleanSupplier isClosed;
  private final List<Step> steps = new ArrayList<>();
  private final long reportAt = Clock.now() + REPORT_AFTER_MS;

  /** The position after the last event that has started. */
  private int reached;

  private boolean isStopped;

  /** An Error from the first attempt of an event. If retries counted, each would end a worker. */
  private volatile Error fatal;

  Lease(String consumer, List<Event> events, OperationHandler handler, BooleanSupplier isClosed) {
    this.consumer = consumer;
    this.handler = handler;
    this.isClosed = isClosed;
    Map<String, Step> latest = new HashMap<>();
    for (Event event : events) {
      steps.add(latest.compute(event.id(), (id, previous) -> new Step(event, previous)));
    }
  }

  /** Converts an exception to a string that the cluster accepts as the error of an event. */
  static String describe(Throwable error) {
    String text =
        error.getClass().getSimpleName()
            + (error.getMessage() == null ? "" : ": " + error.getMessage());
    ByteBuffer bytes = ByteBuffer.allocate(MAX_ERROR_BYTES);
    StandardCharsets.UTF_8
        .newEncoder()
        .onMalformedInput(CodingErrorAction.REPLACE)
        .encode(CharBuffer.wrap(text.replaceAll("[\\x00-\\x08\\x0b-\\x1f]", "")), bytes, true);
    return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
  }

  /**
   * Handles events until none can start. The thread that finishes an event continues with those
   * that waited for it.
   */
  void work() {
    for (Step step = next(null); step != null; step = next(step)) {
      try {
        if (!step.isBlocked()) {
          step.operations = List.copyOf(handler.handle(step.event));
        }
      } catch (Throwable e) {
        if (e instanceof Error error && step.event.attempt() <= 1) {
          fatal = error;
        }
        if (e instanceof InterruptedException
            || Thread.currentThread().isInterrupted()
            || isStopped()) {
          Thread.currentThread().interrupt();
          stop(); // The event has not failed; another worker gets it at once.
          return;
        }
        LOG.log(
            Level.WARNING,
            consumer + ": event " + step.event.seq() + " of order " + step.event.id() + " failed",
            e);
        step.error = describe(e);
      }
    }
  }

  /** Marks a step, which may be null, as done, and claims the first one that can start. */
  private synchronized Step next(Step finished) {
    if (finished != null) {
      finished.isDone = true;
    }
    if (isStopped || isClosed.getAsBoolean() || Thread.currentThread().isInterrupted()) {
      return null;
    }
    // A report covers the first events of the lease, so gaps are still filled when the time is
    // over.
    int end = reached > 0 && Clock.now() >= reportAt ? reached : steps.size();
    for (int i = 0; i < end; i++) {
      Step step = steps.get(i);
      if (!step.isStarted && (step.previous == null || step.previous.isDone)) {
        step.isStarted = true;
        reached = Math.max(reached, i + 1);
        return step;
      }
    }
    return null;
  }

  void throwFatal() {
    if (fatal != null) {
      throw fatal;
    }
  }

  synchronized void stop() {
    isStopped = true;
  }

  synchronized boolean isStopped() {
    return isStopped;
  }

  /** Returns the steps before the first one that is not done. */
  synchronized List<Step> finished() {
    return steps.stream().takeWhile(step -> step.isDone).toList();
  }

  int size() {
    return steps.size();
  }
}
