package io.quorder;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The stay of an order in the state that a take has entered. Each event expects the last version
 * that is known to belong to the stay. After a conflict, the history shows whether the stay lasts.
 *
 * <p>The monitor is held during calls, so the events of a job never conflict with each other. A
 * thread that holds it during an outage also watches the deadline.
 */
final class JobLease {
  private static final System.Logger LOG = System.getLogger("io.quorder");
  private static final String INCOMPLETE = "the history of the order is incomplete";
  private static final long MIN_HEARTBEAT_MS = 100;

  /** A running job is lost if its order cannot be read this long after its deadline. */
  private static final long GRACE_MS = 3_000;

  /** The time limit of a call that starts just before the deadline. */
  private static final long MIN_CALL_MS = 500;

  // The intervals between reads while the timeout is overdue, for example because it is paused.
  private static final long MIN_POLL_MS = 100;
  private static final long MAX_POLL_MS = 1_000;

  private enum State {
    HELD,
    /** Another client has changed attributes. The job is lost, but the stay continues. */
    EDITED,
    LOST,
    /** The job has moved the order to another state, or is over. */
    RELEASED
  }

  final Order order;
  private final EventLoop loop;
  private final JobEvents events;
  private final long epoch;
  private final Retries retries;

  /** All names of the queue's state. */
  private final List<String> queueStates;

  private final long takenAt = Clock.now();
  private final AtomicReference<State> state = new AtomicReference<>(State.HELD);

  /**
   * The expected version for each request id that the history or a repeat may still show: those of
   * events with an unknown outcome, and those that the handler has chosen.
   */
  private final Map<String, Long> ownIds = new HashMap<>();

  private long version;

  /** Whether the handler has finished, and its result may still wait for the cluster. */
  private volatile BooleanSupplier keepsResult = () -> false;

  /** The order as it was last read. */
  private volatile Order latest;

  /** The order's deadline on the client's clock, or NEVER. */
  private long expiresAt;

  /** Whether an event of the job may have moved the deadline. Receipts do not show that. */
  private boolean needsRead;

  JobLease(
      EventLoop loop,
      JobEvents events,
      Order order,
      long epoch,
      Retries retries,
      List<String> queueStates) {
    this.loop = loop;
    this.events = events;
    this.order = order;
    this.epoch = epoch;
    this.retries = retries;
    this.queueStates = queueStates;
    version = order.version();
    noteDeadline(order);
  }

  long attempt() {
    return Math.max(1, order.attempt());
  }

  /** Lets an outage outlast the deadline. Does not wait for the monitor, which a call may hold. */
  void keepResultWhile(BooleanSupplier condition) {
    keepsResult = condition;
  }

  boolean isLost() {
    State now = state.get();
    return now == State.EDITED || now == State.LOST;
  }

  /** Ends the lease without waiting for its calls. */
  void abandon() {
    state.updateAndGet(now -> now == State.RELEASED ? now : State.LOST);
  }

  private boolean isHeld() {
    return state.get() == State.HELD;
  }

  private boolean isInStay() {
    return isHeld() || state.get() == State.EDITED;
  }

  private void lose(State next, String reason) {
    if (state.compareAndSet(State.HELD, next)) {
      LOG.log(Level.WARNING, "{0}: the job has lost its lease: {1}", name(), reason);
    } else {
      state.compareAndSet(State.EDITED, next);
    }
  }

  private String name() {
    return order.machine() + ": order " + order.id();
  }

  /** Sends the heartbeats and watches the deadline, until the lease ends. */
  synchronized void keep() {
    long period = Math.max(MIN_HEARTBEAT_MS, millisToDeadline(order) / 3);
    long beatAt =
        events.heartbeat() == null || order.deadline() == null ? Clock.NEVER : takenAt + period;
    try {
      while (isHeld()) {
        long now = Clock.now();
        if (needsRead || now >= expiresAt) {
          refresh();
        } else if (now >= beatAt) {
          beatAt = now + period;
          sendHeartbeat();
        } else {
          wait(Math.min(beatAt, expiresAt) - now);
          continue;
        }
        wait(1); // If calls take longer than the period, the job's events still get their turn.
      }
      returnIfEdited();
    } catch (InterruptedException | CancelledException e) {
      // The worker has abandoned its jobs.
    }
  }

  private void sendHeartbeat() {
    if (latest.deadline() != null && sendOrLog(events.heartbeat(), null, State.HELD)) {
      if (state.compareAndSet(State.RELEASED, State.HELD)) {
        lose(State.LOST, "the heartbeat has moved the order to another state");
      }
    }
  }

  /** Implements {@link Job#send}. */
  Receipt send(String event, Map<String, ?> attributes, WriteOptions options) {
    Receipt receipt = null;
    if (isHeld()) {
      synchronized (this) {
        try {
          receipt = deliver(event, attributes, options, State.HELD);
        } finally {
          notifyAll();
        }
      }
    }
    if (receipt == null) {
      throw Fault.leaseEnded(latest).toException();
    }
    return receipt;
  }

  /**
   * Sends the last event, given the result or the exception of the handler. Returns whether the job
   * has succeeded.
   */
  synchronized boolean settle(Map<String, ?> result, Throwable thrown) {
    Throwable error = thrown;
    try {
      if (error == null && events.done() != null) {
        try {
          deliver(events.done(), result, new WriteOptions(), State.HELD);
        } catch (RuntimeException e) {
          error = e;
        }
      }
      if (error != null) {
        LOG.log(isLost() ? Level.DEBUG : Level.WARNING, name() + ": the job has failed", error);
        sendOrLog(events.failed(), Lease.describe(error), State.HELD);
      }
      returnIfEdited();
      return error == null && !isLost();
    } finally {
      state.compareAndSet(State.HELD, State.RELEASED);
      notifyAll();
    }
  }

  /** Returns an edited order to its queue, so that the job soon runs with the new values. */
  private void returnIfEdited() {
    sendOrLog(events.failed(), "the order was edited during its job", State.EDITED);
    state.compareAndSet(State.EDITED, State.LOST);
  }

  /** Returns whether the event, which may be null, was applied. */
  private boolean sendOrLog(String event, String reason, State required) {
    try {
      return event != null
          && deliver(event, null, new WriteOptions().reason(reason), required) != null;
    } catch (QuorderException e) {
      LOG.log(Level.WARNING, "{0}: {1} was not applied: {2}", name(), event, e.getMessage());
      return false;
    }
  }

  /**
   * Sends an event, and repeats it after events of other clients that keep the lease. Returns null
   * if the lease is not in the required state, or leaves it. Throws a refusal.
   */
  private Receipt deliver(
      String event, Map<String, ?> attributes, WriteOptions options, State required) {
    while (state.get() == required) {
      Command command = Commands.send(order.id(), event, attributes, options);
      command.params.computeIfAbsent("actor", key -> events.actor());
      boolean isChosen = command.params.containsKey("request_id");
      String id = command.assignRequestIds().getFirst().id();
      // The cluster recognises a repeat only if it expects the same version.
      long expected = ownIds.computeIfAbsent(id, key -> version);
      try {
        Receipt receipt = write(command.with("expect_version", expected));
        if (receipt != null && !isChosen) {
          ownIds.remove(id);
        }
        return receipt;
      } catch (RefusedException e) {
        ownIds.remove(id);
        if (e instanceof RequestIdReusedException && expectEarlierUse(id, expected)) {
          continue;
        }
        if (!(e instanceof VersionConflictException || e instanceof NotFoundException)) {
          throw e;
        }
        refresh();
        if (version == expected && state.get() == required) {
          throw e; // The refusal has another cause, such as an effect on a missing order.
        }
      }
    }
    return null;
  }

  /**
   * Prepares the repeat of a request that an earlier job has made. Returns false if the history
   * does not have it, or if the refused request has already expected its version.
   */
  private boolean expectEarlierUse(String id, long refused) {
    for (long from = 1; from <= version; ) {
      List<Event> page = readHistory(from, graceEnd());
      for (Event event : page) {
        if (id.equals(event.requestId()) && event.version() - 1 != refused) {
          ownIds.put(id, event.version() - 1);
          return true;
        }
      }
      from = page.isEmpty() ? Long.MAX_VALUE : page.getLast().version() + 1;
    }
    return false;
  }

  /**
   * Repeats one request until its outcome is known, or until its own timeout if it has one. Returns
   * null if the lease is lost first.
   */
  private Receipt write(Command command) {
    long end = command.timeout == null ? Clock.NEVER : Clock.now() + command.timeout.toMillis();
    State initial = state.get();
    QuorderException outage = null;
    // If a read has shown that this event has released the order, the repeat gets its receipt.
    while (state.get() == initial || state.get() == State.RELEASED) {
      try {
        return noteReceipt(call(command, Receipt::of, Math.min(end, expiresAt)));
      } catch (QuorderException e) {
        if (!loseIfGone(e) && !QueueWorker.isOutage(e, true)) {
          throw e instanceof CancelledException && outage != null ? outage : e;
        }
        outage = outage instanceof UnknownOutcomeException ? outage : e;
      }
      if (state.get() == State.LOST) {
        break;
      }
      if (Clock.now() >= end || Thread.currentThread().isInterrupted()) {
        throw outage;
      }
      pauseBefore(Math.min(end, expiresAt));
      if (isInStay() && Clock.now() >= expiresAt) {
        refresh();
      }
    }
    return null;
  }

  private Receipt noteReceipt(Receipt receipt) {
    if (receipt.version() > version) { // Otherwise it is the receipt of a repeat.
      version = receipt.version();
      noteOwnEvent(receipt.event(), receipt.from(), receipt.to());
      if (!receipt.to().equals(receipt.from())) {
        state.compareAndSet(State.HELD, State.RELEASED);
      }
    }
    needsRead = true;
    return receipt;
  }

  private void noteOwnEvent(String event, String from, String to) {
    if (!to.equals(from) && queueStates.contains(to)) {
      retries.recordReturn(order.id(), attempt(), event);
    }
  }

  /** Makes a call that ends at about {@code end}. */
  private <T> T call(Command command, Function<Fields, T> convert, long end) {
    long limit = Math.clamp(end - Clock.now(), MIN_CALL_MS, QueueWorker.MAX_CALL_MS);
    return loop.execute(
        command.within(Duration.ofMillis(limit)).exempt().fenced(Fence.of(epoch)), convert);
  }

  /** Ends the lease if no later call can reach the cluster of the take. Returns whether it has. */
  private boolean loseIfGone(QuorderException error) {
    boolean isRestored = loop.epoch() != epoch;
    if (!isRestored && !loop.isClosed() && !(error instanceof WrongClusterException)) {
      return false;
    }
    lose(State.LOST, isRestored ? "the cluster was restored" : error.getMessage());
    state.set(State.LOST); // A released order no longer waits for its receipt either.
    return true;
  }

  private static void pauseBefore(long end) {
    long pause = Math.min(QueueWorker.OUTAGE_PAUSE_MS, end - Clock.now());
    LockSupport.parkNanos(Duration.ofMillis(pause).toNanos());
  }

  /** Reads the order and its new events, to learn whether the lease holds, and until when. */
  private void refresh() {
    long end = graceEnd();
    Order present = read(new Command("order.get"), Order::of, end);
    if (present == null) {
      return;
    }
    needsRead = false;
    noteDeadline(present);
    while (isInStay() && version != present.version()) {
      long before = version;
      readHistory(version + 1, end).stream()
          .filter(event -> event.version() <= present.version())
          .forEach(this::follow);
      if (version == before) {
        lose(State.LOST, INCOMPLETE);
      }
    }
  }

  private long graceEnd() {
    return expiresAt == Clock.NEVER ? expiresAt : Math.max(Clock.now(), expiresAt) + GRACE_MS;
  }

  /** Returns one page, which is empty if the lease is lost. */
  private List<Event> readHistory(long from, long end) {
    Command command = new Command("order.history").with("from_version", from);
    List<Event> page = read(command, answer -> answer.objects("events", Event::of), end);
    return page == null ? List.of() : page;
  }

  /**
   * Retries a read until {@code limit}, or longer for a finished job. If it fails, ends the lease
   * and returns null.
   */
  private <T> T read(Command command, Function<Fields, T> convert, long limit) {
    long end = limit;
    while (isInStay()) {
      try {
        return call(command.with("id", order.id()), convert, end);
      } catch (CancelledException e) {
        throw e;
      } catch (QuorderException e) {
        long now = Clock.now();
        if (now >= end && keepsResult.getAsBoolean()) {
          end = now + GRACE_MS;
        }
        if (loseIfGone(e) || !QueueWorker.isOutage(e, true) || now >= end) {
          lose(State.LOST, "the order cannot be read: " + e.getMessage());
        } else {
          pauseBefore(end);
        }
      }
    }
    return null;
  }

  /** Judges the next event of the history. */
  private void follow(Event event) {
    boolean isOwn = ownIds.containsKey(event.requestId());
    boolean stays = event.to().equals(event.from());
    if (event.version() != version + 1) {
      lose(State.LOST, INCOMPLETE);
    } else if (!stays && !(isOwn && state.compareAndSet(State.HELD, State.RELEASED))) {
      lose(State.LOST, event.event() + " has moved the order to " + event.to());
    } else if (!isOwn && !event.attributes().isEmpty() && !event.keepsValues()) {
      lose(State.EDITED, event.event() + " has edited the order");
    }
    if (isOwn) {
      noteOwnEvent(event.event(), event.from(), event.to());
    }
    version = event.version();
  }

  private void noteDeadline(Order present) {
    latest = present;
    expiresAt = present.deadline() == null ? Clock.NEVER : takenAt + millisToDeadline(present);
    long now = Clock.now();
    if (expiresAt <= now) {
      expiresAt = now + Math.clamp(now - expiresAt, MIN_POLL_MS, MAX_POLL_MS);
    }
  }

  /** Counts from the take, because the clock of the cluster differs from the client's. */
  private long millisToDeadline(Order present) {
    return present.deadline() == null
        ? 0
        : Duration.between(order.updatedAt(), present.deadline().at()).toMillis();
  }
}
