package io.quorder;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;

/** A worker of a queue whose handlers obey the test: see src/client/scenarios.md. */
final class PlayedWorker {
  /** A question for a handler. Only {@code job_send} has a receipt. */
  private record Instruction(Fields question, CompletableFuture<Receipt> receipt) {}

  private record Running(Job job, BlockingQueue<Instruction> inbox) {}

  private final List<Running> jobs = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Thread> thread = new CompletableFuture<>();
  private long failFirst;

  Map<String, Object> work(QuorderClient client, Fields q) {
    WorkOptions options =
        new WorkOptions()
            .done(q.string("done"))
            .failed(q.string("failed"))
            .heartbeat(q.string("heartbeat"))
            .concurrency(q.isNil("concurrency") ? 1 : (int) q.integer("concurrency"));
    for (String key : List.of("match", "attributes", "actor", "wait_ms")) {
      options.param(key, q.get(key));
    }
    if (!q.isNil("retry_ms")) {
      options.retry(q.durations("retry_ms").toArray(Duration[]::new));
    }
    if (!q.isNil("wait_for_retries")) {
      options.waitForRetries(q.bool("wait_for_retries"));
    }
    failFirst = q.integer("fail_first");
    thread.complete(Thread.currentThread());
    client.work(q.string("machine"), q.string("state"), q.string("event"), this::obey, options);
    return Map.of();
  }

  private Map<String, ?> obey(Job job) throws InterruptedException {
    Running running = new Running(job, new LinkedBlockingQueue<>());
    jobs.add(running);
    if (jobs.indexOf(running) < failFirst) {
      throw new IllegalStateException("fail_first");
    }
    while (true) {
      Instruction next = running.inbox().take();
      Fields q = next.question();
      if (next.receipt() == null) {
        if (!q.isNil("error")) {
          throw new IllegalStateException(q.string("error"));
        }
        return q.isNil("attributes") ? null : q.map("attributes");
      }
      try {
        next.receipt().complete(job.send(q.string("event"), q.map("attributes")));
      } catch (QuorderException e) {
        next.receipt().completeExceptionally(e);
      }
    }
  }

  Map<String, Object> describeJobs() {
    return Map.of("jobs", jobs.stream().map(running -> describe(running.job())).toList());
  }

  private static Map<String, Object> describe(Job job) {
    Map<String, Object> described = Player.order(job.order());
    described.put("lost", job.isLost());
    described.put("attempt", job.attempt());
    return described;
  }

  Receipt send(Fields q) {
    CompletableFuture<Receipt> receipt = new CompletableFuture<>();
    jobs.get((int) q.integer("job")).inbox().add(new Instruction(q, receipt));
    return receipt.join();
  }

  Map<String, Object> end(Fields q) {
    jobs.get((int) q.integer("job")).inbox().add(new Instruction(q, null));
    return Map.of();
  }

  Map<String, Object> stop() {
    thread.join().interrupt();
    return Map.of();
  }
}
