package io.quorder;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/**
 * The I/O thread of a client. Other threads encode their requests and leave them in an inbox. Each
 * turn empties the inbox, so concurrent calls share one write to the socket. No code of the program
 * runs here, so a slow callback cannot delay a timer or an answer.
 *
 * <p>If a blocking call is the only call, its thread writes the request, which saves waking the I/O
 * thread. For the other classes, the thread that holds {@link #turnLock} is the I/O thread.
 */
final class EventLoop {
  static final int MAX_CALLS = 65_536;
  static final long MAX_REQUEST_BYTES = 64 << 20;

  /** Wake the workers when the client has closed. They must not block. */
  final Set<Runnable> closeListeners = ConcurrentHashMap.newKeySet();

  private final Settings settings;
  private final Selector selector;
  private final List<SelectionKey> selected = new ArrayList<>();
  private final Cluster cluster;
  private final Thread thread;

  /** Runs blocking work: connecting, and starting the callbacks of futures. */
  private final ExecutorService helpers = Executors.newCachedThreadPool(daemons("quorder-async"));

  private final Completions completions =
      new Completions(task -> helpers.execute(() -> runCallbacks(task)));

  /** Guards the cluster with its calls and connections, {@link #ended} and {@link #wakeAt}. */
  private final ReentrantLock turnLock = new ReentrantLock();

  /** The calls that have ended in this turn. */
  private List<Call<?>> ended = new ArrayList<>();

  /** The latest time of the next turn. */
  private long wakeAt;

  // Guarded by this.
  private List<Runnable> inbox = new ArrayList<>();
  private int callCount;
  private long requestBytes;
  private volatile boolean isClosed;

  EventLoop(Settings settings) {
    this.settings = settings;
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cluster = new Cluster(this, settings);
    thread = daemons("quorder-io").newThread(this::run);
    thread.start();
  }

  static ThreadFactory daemons(String name) {
    return task -> {
      Thread created = new Thread(task, name);
      created.setDaemon(true);
      return created;
    };
  }

  Duration timeoutOf(Command command) {
    return command.timeout == null ? settings.timeout() : command.timeout;
  }

  /** Starts a call. Throws a QuorderException if it cannot be sent. */
  <T> Call<T> start(Command command, Function<Fields, T> convert, boolean isInternal) {
    Call<T> call = new Call<>(this, command, timeoutOf(command), convert, isInternal);
    boolean isAlone;
    boolean wake;
    synchronized (this) {
      if (isClosed) {
        throw Fault.closed().toException().withRequestIds(call.requestIds);
      }
      if (!command.isExempt
          && (callCount >= MAX_CALLS || requestBytes + call.request.size() > MAX_REQUEST_BYTES)) {
        throw Fault.localOverloaded(callCount + " calls are in progress; wait for some of them.")
            .toException()
            .withRequestIds(call.requestIds);
      }
      callCount++;
      requestBytes += call.request.size();
      wake = inbox.isEmpty();
      isAlone = isInternal && callCount == 1 && turnLock.tryLock();
      if (!isAlone) {
        inbox.add(() -> cluster.calls.begin(call, Clock.now()));
      }
    }
    if (isAlone ? sendAndUnlock(call) : wake) {
      selector.wakeup();
    }
    return call;
  }

  /** Returns whether the I/O thread has work before its next turn. */
  private boolean sendAndUnlock(Call<?> call) {
    try {
      long now = Clock.now();
      cluster.calls.begin(call, now);
      long planned = wakeAt;
      wakeAt = Math.min(planned, cluster.run(now));
      return wakeAt < planned || !ended.isEmpty();
    } finally {
      turnLock.unlock();
    }
  }

  /** Makes a call and waits for its result. */
  <T> T execute(Command command, Function<Fields, T> convert) {
    if (Thread.currentThread().isInterrupted()) {
      throw Fault.cancelled().toException();
    }
    return start(command, convert, true).await();
  }

  void abandon(Call<?> call) {
    post(() -> cluster.calls.abandon(call, Fault.cancelled()));
  }

  private synchronized void post(Runnable task) {
    if (!isClosed) {
      inbox.add(task);
      selector.wakeup();
    }
  }

  long epoch() {
    return cluster.epoch();
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Ends all calls and connections, and waits for the I/O thread. */
  void close() {
    isClosed = true;
    selector.wakeup();
    try {
      if (Thread.currentThread() != thread) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts to connect to a node. */
  Connection dial(Node node) {
    Connection connection = new Connection(node, settings.security());
    helpers.execute(
        () -> {
          try {
            connection.dial(settings.connectTimeout().toMillis());
            post(
                () -> {
                  if (node.connection == connection) {
                    cluster.connected(node, selector, Clock.now());
                  }
                });
          } catch (IOException | GeneralSecurityException | RuntimeException e) {
            post(
                () -> {
                  if (node.connection == connection) {
                    cluster.lose(node, e, Clock.now());
                  }
                });
          }
        });
    return connection;
  }

  void ended(Call<?> call) {
    ended.add(call);
  }

  private void run() {
    try (selector) {
      try {
        while (!isClosed) {
          turn();
        }
      } finally {
        isClosed = true;
        turnLock.lock(); // Never released: no further call may begin.
        runInbox();
        cluster.close();
        publish(ended);
        closeListeners.forEach(Runnable::run);
        helpers.shutdown();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void turn() throws IOException {
    List<Call<?>> finished;
    long due;
    turnLock.lock();
    try {
      selected.forEach(this::ready);
      selected.clear();
      runInbox();
      long now = Clock.now();
      // A planned turn is never postponed, or each call would have to bring it forward again.
      due = Math.min(cluster.run(now), wakeAt > now ? wakeAt : Clock.NEVER);
      wakeAt = due;
      finished = ended;
      ended = new ArrayList<>();
    } finally {
      turnLock.unlock();
    }
    due = Math.min(due, publish(finished));
    selector.select(selected::add, Math.max(1, due - Clock.now()));
  }

  private void ready(SelectionKey key) {
    if (key.isValid() && key.isReadable()) {
      cluster.receive(((Connection) key.attachment()).node, Clock.now());
    }
  }

  private void runInbox() {
    List<Runnable> tasks;
    synchronized (this) {
      tasks = inbox;
      inbox = new ArrayList<>();
    }
    tasks.forEach(Runnable::run);
  }

  /** Completes the futures of the ended calls. Returns when to run again. */
  private long publish(List<Call<?>> finished) {
    if (!finished.isEmpty()) {
      synchronized (this) {
        callCount -= finished.size();
        for (Call<?> call : finished) {
          requestBytes -= call.request.size();
        }
      }
    }
    for (Call<?> call : finished) {
      if (call.isInternal) {
        call.publish();
      } else {
        completions.add(call);
      }
    }
    return completions.run(Clock.now());
  }

  /** Runs on a helper thread, because an executor may block, or run the task on its caller. */
  private void runCallbacks(Runnable task) {
    Executor executor = settings.executor();
    // After a shutdown, CallerRunsPolicy discards tasks instead of rejecting them.
    if (executor == null || (executor instanceof ExecutorService pool && pool.isShutdown())) {
      task.run();
      return;
    }
    try {
      executor.execute(task);
    } catch (RuntimeException rejected) {
      task.run();
    }
  }
}
