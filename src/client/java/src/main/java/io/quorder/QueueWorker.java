package io.quorder;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One call of {@link QuorderClient#work}. The calling thread takes orders whenever slots are free.
 * Each job has two threads: one runs the handler, and one keeps the {@link JobLease}.
 */
final class QueueWorker {
  private static final System.Logger LOG = System.getLogger("io.quorder");

  // A shutdown waits for the open take, which may still bring an order. These times limit it.
  private static final long MAX_WAIT_MS = 2_000;
  static final long MAX_CALL_MS = 10_000;
  private static final long BUSY_WAIT_MS = 500; // The minimum during jobs, to avoid spinning.

  /** The pause before a call is repeated. Without a valid token, calls fail at once. */
  static final long OUTAGE_PAUSE_MS = 200;

  /** The limit of the protocol for the orders of one take. */
  private static final int MAX_ORDERS = 100;

  /** The response to a take. */
  private record Taken(List<Order> orders, boolean areRetried, List<String> states) {
    static Taken of(Fields from) {
      return new Taken(
          from.objects("orders", Order::of), from.bool("retries"), from.strings("states"));
    }
  }

  private final EventLoop loop;
  private final String machine;
  private final JobHandler handler;
  private final JobEvents events;
  private final int concurrency;
  private final Command take;
  private final long idleMillis;
  private final Retries retries;
  private final Breaker breaker;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(EventLoop.daemons("quorder-job"));

  /** Whether the cluster has answered, which shows that the token and the settings are right. */
  private boolean hasBegun;

  private long outageSince = Clock.NEVER;

  /** The first interrupt starts the shutdown, and the second one abandons the jobs. */
  private int interrupts;

  /** When the first take began, or a slot last became free. */
  private volatile long idleSince;

  /** The leases of the busy slots. Guarded by this. */
  private final Set<JobLease> leases = new HashSet<>();

  private volatile boolean isEnding;

  QueueWorker(
      EventLoop loop,
      String machine,
      String state,
      String event,
      JobHandler handler,
      WorkOptions options) {
    this.loop = loop;
    this.machine = machine;
    this.handler = handler;
    events = JobEvents.of(options);
    concurrency = options.concurrency;
    Command given = options.command("order.take");
    idleMillis = given.params.containsKey("wait_ms") ? given.waitMillis() : Clock.NEVER;
    retries = new Retries(options, idleMillis != Clock.NEVER);
    breaker = new Breaker(retries.hasBackoff());
    long timeout = Math.min(MAX_CALL_MS, loop.timeoutOf(given).toMillis());
    take = given.within(Duration.ofMillis(timeout)).exempt();
    take.with("machine", machine).with("state", state).with("event", event);
    retries.configure(take);
  }

  static boolean isOutage(QuorderException error, boolean hasBegun) {
    return error instanceof UnknownOutcomeException
        || error instanceof InternalException
        || (error instanceof UnauthorizedException && hasBegun)
        || (error instanceof FailedException failed && failed.isOutage(hasBegun));
  }

  void run() {
    Runnable wake = this::wake;
    loop.closeListeners.add(wake);
    try {
      events.check(machine, this::read);
      idleSince = Clock.now();
      take.fenced(new Fence(0, idleSince));
      boolean continues = true;
      while (continues && awaitSlot()) {
        continues = takeOrders();
      }
    } catch (CancelledException e) {
      // The thread was interrupted before the first take.
    } finally {
      finishJobs();
      loop.closeListeners.remove(wake);
    }
    if (loop.isClosed()) {
      throw Fault.closed().toException();
    }
  }

  private synchronized void wake() {
    notifyAll();
  }

  /** Makes a call before the first take, and repeats it during an outage. */
  private Fields read(Command command) {
    while (interrupts == 0) {
      long start = Clock.now();
      try {
        Fields answer = loop.execute(command.within(take.timeout).exempt(), Function.identity());
        hasBegun = true;
        outageSince = Clock.NEVER;
        return answer;
      } catch (QuorderException e) {
        outlast(e, start);
      }
    }
    throw Fault.cancelled().toException();
  }

  /**
   * Pauses after a call that has failed in an outage. Throws any other error, and an outage that
   * has outlasted the idle timeout.
   */
  private void outlast(QuorderException error, long callStart) {
    if (!isOutage(error, hasBegun)) {
      throw error;
    }
    if (outageSince == Clock.NEVER) {
      outageSince = callStart;
      LOG.log(Level.WARNING, "{0}: waiting for the cluster: {1}", machine, error.getMessage());
    }
    if (interrupts == 0
        && countFreeSlots() == concurrency
        && Clock.now() - outageSince >= idleMillis) {
      throw error;
    }
    await(() -> interrupts > 0, Clock.now() + OUTAGE_PAUSE_MS);
  }

  /** Returns when the worker ends unless it gets an order. */
  private synchronized long idleEnd() {
    boolean hasWork = !leases.isEmpty() || retries.arePending();
    return idleMillis == Clock.NEVER || hasWork ? Clock.NEVER : idleSince + idleMillis;
  }

  private synchronized int countFreeSlots() {
    return concurrency - leases.size();
  }

  /** Waits for a free slot and for the breaker. Returns false after an interrupt. */
  private boolean awaitSlot() {
    await(() -> interrupts > 0 || countFreeSlots() > 0, Clock.NEVER);
    await(() -> interrupts > 0 || !breaker.isOpen(), breaker.nextStart());
    return interrupts == 0;
  }

  /** Blocks the calling thread until a condition holds, a time is reached, or the client closes. */
  private synchronized void await(BooleanSupplier condition, long end) {
    interrupts += Thread.interrupted() ? 1 : 0;
    while (!condition.getAsBoolean() && !loop.isClosed() && Clock.now() < end) {
      try {
        wait(Math.max(1, end - Clock.now()));
      } catch (InterruptedException e) {
        interrupts++;
      }
    }
  }

  /** Sends one take, and starts the jobs of its orders. Returns false after the idle timeout. */
  private boolean takeOrders() {
    long start = Clock.now();
    long end = idleEnd();
    long wait = end == Clock.NEVER ? Math.max(idleMillis, BUSY_WAIT_MS) : end - start;
    take.with("wait_ms", Math.clamp(wait, 0, MAX_WAIT_MS));
    int free = countFreeSlots();
    boolean isTrial = breaker.isOpen();
    if (start < breaker.nextStart() && !loop.isClosed()) {
      return true; // A job has failed since awaitSlot().
    }
    take.with("limit", isTrial ? 1 : Math.min(MAX_ORDERS, free));
    try {
      Call<Taken> call = loop.start(take, Taken::of, true);
      Taken taken = awaitTake(call);
      outageSince = Clock.NEVER;
      retries.recordTake(taken.orders(), start);
      if (taken.orders().isEmpty()) {
        return Clock.now() < end;
      }
      breaker.recordStart(isTrial);
      taken.orders().forEach(order -> start(order, taken, call.nodeEpoch));
    } catch (QuorderException e) {
      if (e instanceof UnavailableException busy && Fault.SCANNING.equals(busy.reason())) {
        outageSince = Clock.NEVER;
        await(() -> interrupts > 0, Clock.now() + OUTAGE_PAUSE_MS);
      } else {
        outlast(e, start);
      }
    }
    return true;
  }

  private Taken awaitTake(Call<Taken> call) {
    while (interrupts < 2) {
      try {
        return call.get();
      } catch (ExecutionException e) {
        throw Call.forCaller(e.getCause());
      } catch (InterruptedException e) {
        interrupts++;
      }
    }
    loop.abandon(call);
    return new Taken(List.of(), false, List.of());
  }

  private synchronized void start(Order order, Taken taken, long epoch) {
    JobLease lease = new JobLease(loop, events, order, epoch, retries, taken.states());
    leases.add(lease);
    threads.execute(lease::keep);
    threads.execute(() -> runSlot(lease, taken.areRetried()));
  }

  private void runSlot(JobLease lease, boolean isRetried) {
    try {
      if (runJob(lease)) {
        breaker.recordSuccess();
      } else if (!lease.isLost() && breaker.recordFailure(lease.attempt(), isRetried)) {
        LOG.log(
            Level.WARNING,
            "{0}: jobs keep failing, so the worker slows down until one succeeds",
            machine);
      }
    } finally {
      release(lease);
    }
  }

  /** Returns whether the job has succeeded. */
  private boolean runJob(JobLease lease) {
    Map<String, ?> result = null;
    Throwable error = null;
    try {
      result = handler.handle(new Job(lease));
    } catch (Throwable e) {
      error = e;
    }
    Thread.interrupted(); // An interrupt that the handler has left must not cancel the last event.
    long finishedAt = Clock.now();
    lease.keepResultWhile(() -> !isEnding && Clock.now() - finishedAt < idleMillis);
    return lease.settle(result, error);
  }

  private synchronized void release(JobLease lease) {
    leases.remove(lease);
    idleSince = Clock.now();
    notifyAll();
  }

  /** Waits for the jobs unless the client closes or a second interrupt comes. */
  private synchronized void finishJobs() {
    isEnding = true;
    await(() -> leases.isEmpty() || interrupts > 1, Clock.NEVER);
    leases.forEach(JobLease::abandon);
    threads.shutdownNow();
    if (interrupts > 0) {
      Thread.currentThread().interrupt();
    }
  }
}
