package io.quorder;

import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * One call of {@link QuorderClient#consume}: takes leases, runs the handler, and reports the
 * results. A lease is renewed until its results are stored, so a handler may run for hours.
 */
final class Worker {
  private static final System.Logger LOG = System.getLogger("io.quorder");
  private static final long MAX_WAIT_MS = 5_000;
  private static final long STOPPED_PAUSE_MS = 1_000;
  private static final int DEFAULT_LIMIT = 100;

  private final EventLoop loop;
  private final String name;
  private final OperationHandler handler;
  private final ConsumeOptions options;
  private final ExecutorService handlers =
      Executors.newCachedThreadPool(EventLoop.daemons("quorder-handler"));
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, EventLoop.daemons("quorder-lease"));
  private volatile ConsumerInfo consumer;

  Worker(EventLoop loop, String name, OperationHandler handler, ConsumeOptions options) {
    this.loop = loop;
    this.name = name;
    this.handler = handler;
    this.options = options;
    timer.setRemoveOnCancelPolicy(true);
  }

  void run() {
    try {
      for (Fields taken = take(); taken != null; taken = take()) {
        process(taken);
      }
    } catch (InterruptedException | CancelledException e) {
      Thread.currentThread().interrupt();
    } finally {
      timer.shutdownNow();
      handlers.shutdown();
    }
  }

  private boolean isOutage(QuorderException error) {
    return error instanceof UnknownOutcomeException
        || (error instanceof FailedException failed && failed.isOutage(consumer != null));
  }

  private void readDefinition() {
    Command list = new Command("consumer.list").with("name", name).with("skip_lag", true).exempt();
    consumer = loop.execute(list, page -> page.objects("consumers", ConsumerInfo::of).getFirst());
  }

  /** Returns a lease with its events, or null after the idle timeout. */
  private Fields take() throws InterruptedException {
    Command take = options.command("consumer.take").with("name", name).exempt();
    long end = take.params.containsKey("wait_ms") ? Clock.now() + take.waitMillis() : Clock.NEVER;
    while (!Thread.interrupted()) {
      Fields taken;
      try {
        if (consumer == null) {
          readDefinition();
        }
        if (consumer.concurrency() > DEFAULT_LIMIT) {
          take.params.putIfAbsent("limit", consumer.concurrency());
        }
        taken =
            awaitLease(
                loop.start(
                    take.with("wait_ms", Math.clamp(end - Clock.now(), 0, MAX_WAIT_MS)),
                    Function.identity(),
                    true));
      } catch (QuorderException e) {
        if (!isOutage(e) || Clock.now() >= end) {
          throw e;
        }
        continue; // The command keeps its request id, so a repeat gets the same lease.
      }
      if (taken.get("lease") != null) {
        return taken;
      }
      if (Clock.now() >= end) {
        return null;
      }
      if (taken.get("stopped") != null) {
        Thread.sleep(Math.clamp(end - Clock.now(), 0, STOPPED_PAUSE_MS));
      }
      take.with("request_id", null);
    }
    throw new InterruptedException();
  }

  private Fields awaitLease(Call<Fields> call) throws InterruptedException {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw Call.forCaller(e.getCause());
    } catch (InterruptedException e) {
      // The request still waits on the node. A lease that it gets would block its shard until it
      // expires.
      call.thenAccept(
          late -> {
            if (late.get("lease") != null) {
              loop.start(
                  onLease("consumer.done", late.string("lease")).with("count", 0),
                  Function.identity(),
                  true);
            }
          });
      throw e;
    }
  }

  private Command onLease(String method, String lease) {
    return new Command(method).with("name", name).with("lease", lease).exempt();
  }

  private void process(Fields taken) {
    String id = taken.string("lease");
    int concurrency = (int) taken.integer("concurrency");
    long period = Math.max(1, consumer.lease().toMillis() / 3);
    Future<?> renewal =
        timer.scheduleWithFixedDelay(() -> renew(id), period, period, TimeUnit.MILLISECONDS);
    Lease lease = new Lease(name, taken.objects("events", Event::of), handler, loop::isClosed);
    try {
      if (concurrency <= 1) {
        lease.work();
      } else {
        workConcurrently(lease, concurrency);
      }
    } finally {
      try {
        report(id, lease.finished());
      } finally {
        renewal.cancel(true);
      }
    }
    lease.throwFatal();
  }

  /**
   * Returns when no handler is running. An interrupt of the caller is passed on to the handlers.
   */
  private void workConcurrently(Lease lease, int concurrency) {
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    Runnable work =
        () -> {
          threads.add(Thread.currentThread());
          try {
            lease.work();
          } finally {
            threads.remove(Thread.currentThread());
          }
        };
    CompletableFuture<Void> all =
        CompletableFuture.allOf(
            IntStream.range(0, Math.min(concurrency, lease.size()))
                .mapToObj(i -> CompletableFuture.runAsync(work, handlers))
                .toArray(CompletableFuture<?>[]::new));
    try {
      all.get();
    } catch (InterruptedException e) {
      lease.stop();
      threads.forEach(Thread::interrupt);
      all.exceptionally(error -> null).join();
    } catch (ExecutionException e) {
      throw (Error) e.getCause(); // Lease.work() catches everything that a handler throws.
    }
    if (lease.isStopped()) {
      Thread.currentThread().interrupt();
    }
  }

  private void renew(String lease) {
    try {
      loop.execute(onLease("consumer.renew", lease), Function.identity());
    } catch (NotFoundException e) {
      LOG.log(Level.WARNING, "{0}: a lease has expired; its events are delivered again", name);
      readDefinition(); // Leases may have become shorter.
      throw e; // Ends the renewals.
    } catch (QuorderException e) {
      // The cluster is unavailable. The lease stays valid until another worker gets its shard.
    }
  }

  /**
   * Stores the results, also after an interrupt, so that the other events can be leased again at
   * once.
   */
  private void report(String lease, List<Lease.Step> finished) {
    List<Lease.Step> steps = finished;
    while (true) {
      List<Map<String, Object>> failed = new ArrayList<>();
      List<Operation> operations = new ArrayList<>();
      List<Lease.Step> owners = new ArrayList<>(); // The step of each operation.
      for (Lease.Step step : steps.stream().filter(one -> !one.isBlocked()).toList()) {
        if (step.error != null) {
          failed.add(Map.of("seq", step.event.seq(), "error", step.error));
        } else {
          operations.addAll(step.operations);
          owners.addAll(Collections.nCopies(step.operations.size(), step));
        }
      }
      Command done =
          onLease("consumer.done", lease)
              .with("count", steps.size())
              .with("failed", failed.isEmpty() ? null : failed)
              .with("operations", operations.isEmpty() ? null : Operation.paramsOf(operations));
      try {
        loop.start(done, Function.identity(), true).awaitUninterruptibly();
        return;
      } catch (RefusedException e) {
        if (e instanceof NotFoundException missing
            && Set.of("lease", "consumer").contains(missing.what())) {
          return; // The events are delivered again.
        }
        if (owners.isEmpty()) {
          throw e;
        }
        if (e.index() < 0 && owners.getFirst() != owners.getLast()) {
          // Probably all operations together are too many or too large. Report only the first step
          // that has some.
          steps = steps.subList(0, steps.indexOf(owners.getFirst()) + 1);
        } else {
          owners.get(Math.max(0, e.index())).error = Lease.describe(e);
        }
      } catch (QuorderException e) {
        if (!isOutage(e)) {
          throw e;
        }
        LOG.log(
            Level.WARNING,
            "{0}: results were not stored, so events may be redelivered: {1}",
            name,
            e.getMessage());
        return;
      }
    }
  }
}
