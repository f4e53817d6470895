package io.quorder;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorder.testing.QuorderExtension;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the parts of {@code work} that the shared scenarios do not reach. */
@Timeout(120)
class WorkTest {
  private static final String MACHINE =
      """
      machine: food
      version: 1
      initial: PLACED
      attributes: {tray: {type: string}}
      states: {PLACED: {}, COOKING: {}, SERVED: {final: true}}
      events:
        cook: {from: PLACED, to: COOKING}
        note: {from: COOKING, accepts: [tray]}
        serve: {from: COOKING, to: SERVED}
        give_back: {from: COOKING, to: PLACED}
      """;

  @RegisterExtension final QuorderExtension node = new QuorderExtension();
  private QuorderClient client;

  @BeforeEach
  void createOrder(QuorderClient injected) {
    client = injected;
    client.putMachine(MACHINE);
    client.create("f-1", "food");
  }

  private void work(JobHandler handler) {
    WorkOptions options = new WorkOptions().done("serve").failed("give_back");
    client.work("food", "PLACED", "cook", handler, options.idleTimeout(Duration.ZERO));
  }

  private List<String> events() {
    return client.history("f-1").stream().skip(1).map(Event::event).toList();
  }

  @Test
  void anErrorFailsOnlyItsJobAndRepeatsHaveOneEffect() {
    work(
        job -> {
          WriteOptions once = new WriteOptions().requestId("tray");
          job.send("note", Map.of("tray", "t-1"), once);
          job.send("note", Map.of("tray", "t-1"), once);
          if (job.attempt() == 1) {
            throw new StackOverflowError();
          }
          node.fault("lost_answer");
          Thread.currentThread().interrupt();
          return null;
        });
    assertEquals(List.of("cook", "note", "give_back", "cook", "serve"), events());
  }

  @Test
  void invalidSchedulesAreRejected() {
    WorkOptions options = new WorkOptions();
    Duration[] tooMany = Collections.nCopies(21, Duration.ZERO).toArray(Duration[]::new);
    assertThrows(IllegalArgumentException.class, () -> options.retry(tooMany));
    assertThrows(IllegalArgumentException.class, () -> options.retry(Duration.ofMillis(-1)));
    assertThrows(IllegalArgumentException.class, () -> options.retry(Duration.ofDays(8)));
  }

  @Test
  void aSecondInterruptAbandonsTheJobs() throws InterruptedException {
    CompletableFuture<Job> started = new CompletableFuture<>();
    CountDownLatch interrupted = new CountDownLatch(1);
    JobHandler blocked =
        job -> {
          started.complete(job);
          try {
            new CountDownLatch(1).await();
          } finally {
            interrupted.countDown();
          }
          return null;
        };
    Thread worker = new Thread(() -> work(blocked));
    worker.start();
    Job job = started.join();
    while (worker.isAlive()) { // Interrupts that the thread has not yet seen count as one.
      worker.interrupt();
      worker.join(10);
    }
    interrupted.await();
    assertTrue(job.isLost());
    assertThrows(VersionConflictException.class, () -> job.send("serve"));
    assertEquals(List.of("cook"), events());
  }
}
