package io.quorder;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Completes futures on an executor, which runs the callbacks of the program. One task completes
 * many futures, because a task for each would be slow. If a callback blocks, another task takes
 * over: the callback may be waiting for one of the remaining futures.
 */
final class Completions {
  private static final long TAKE_OVER_MS = 10;

  private final Executor executor;
  private final Queue<Call<?>> waiting = new ConcurrentLinkedQueue<>();

  /** Whether the executor has a task that has not begun. */
  private final AtomicBoolean isSubmitted = new AtomicBoolean();

  private long takeOverAt;

  Completions(Executor executor) {
    this.executor = executor;
  }

  /** Adds a call that has ended. Only the I/O thread calls this method and {@link #run}. */
  void add(Call<?> call) {
    waiting.add(call);
    takeOverAt = 0;
  }

  /** Submits a task if one is needed. Returns when to run again. */
  long run(long now) {
    if (waiting.isEmpty()) {
      return Clock.NEVER;
    }
    if (now >= takeOverAt) {
      takeOverAt = now + TAKE_OVER_MS;
      if (!isSubmitted.getAndSet(true)) {
        executor.execute(this::completeAll);
      }
    }
    return takeOverAt;
  }

  private void completeAll() {
    isSubmitted.set(false);
    for (Call<?> call = waiting.poll(); call != null; call = waiting.poll()) {
      call.publish();
    }
  }
}
