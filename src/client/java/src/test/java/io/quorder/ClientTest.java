package io.quorder;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorder.testing.QuorderExtension;
import io.quorder.testing.TestNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests, against a real node, the parts of the client that the shared scenarios do not reach. */
@Timeout(120)
class ClientTest {
  private static final String MACHINE =
      """
      machine: parcel
      version: 1
      initial: NEW
      attributes:
        owner: {type: string, indexed: true}
        address: {type: string, personal: true}
        due: {type: timestamp}
        extra: {type: map}
      states:
        NEW: {timeout: {after: 30m, event: drop}}
        DROPPED: {final: true}
      events:
        touch: {from: NEW}
        drop: {from: NEW, to: DROPPED}
      """;
  private static final ConsumeOptions UNTIL_IDLE = new ConsumeOptions().idleTimeout(Duration.ZERO);

  @RegisterExtension final QuorderExtension node = new QuorderExtension();
  private QuorderClient client;

  @BeforeEach
  void storeMachine(QuorderClient injected) {
    client = injected;
    client.putMachine(MACHINE);
  }

  @Test
  void boundsAreTimesOrHave64Bits() {
    client.putMachine(
        MACHINE
            .replace("parcel", "bill")
            .replace("timestamp}", "timestamp, indexed: true}")
            .replace("extra: {type: map}", "cents: {type: integer, indexed: true}"));
    Instant due = Instant.parse("2999-12-31T00:00:00Z");
    client.create("high", "bill", Map.of("due", Instant.EPOCH, "cents", Long.MAX_VALUE));
    client.create("low", "bill", Map.of("due", due, "cents", Long.MIN_VALUE));
    assertEquals(List.of("low"), bills(new ListOptions().by("due").atLeast(due)));
    assertEquals(List.of("high"), bills(new ListOptions().by("due").below(due)));
    assertEquals(
        List.of("low"),
        bills(new ListOptions().by("cents").atLeast(Long.MIN_VALUE).below(Long.MAX_VALUE)));
  }

  private List<String> bills(ListOptions options) {
    return client.orders("bill", options).stream().map(Order::id).toList();
  }

  private void createParcels(int count) {
    client
        .batch(
            IntStream.range(0, count)
                .mapToObj(
                    i ->
                        Operation.create(
                            "p-" + i, "parcel", Map.of("owner", "ann", "address", "here")))
                .toList())
        .forEach(BatchResult::orElseThrow);
  }

  @Test
  void readsTheHistoryAndTheEventsOfAResource() {
    client.putMachine(
        """
        machine: ferry
        version: 1
        initial: BOOKED
        attributes: {bunks: {type: counts}}
        resources: {bunk: bunks}
        states: {BOOKED: {holds: [bunk]}, LEFT: {final: true}}
        events: {leave: {from: BOOKED, to: LEFT}}
        """);
    client.putResource("bunk", "top", 3);
    client.create("f-0", "ferry");
    client.create("f-1", "ferry", Map.of("bunks", Map.of("top", 2)));
    Pages<ResourceChange> history = client.resourceHistory("bunk", "top");
    assertEquals(List.of("create", "@put"), history.stream().map(ResourceChange::event).toList());
    assertTrue(history.isComplete());
    Event event = client.feed(new FeedOptions().fromSeq(1).resources("bunk/top")).iterator().next();
    assertEquals(new Event.Level(3, 2, 0, 2), event.levels().get("bunk").get("top"));
  }

  @Test
  void theClockFiresTimeouts() {
    client.create("p", "parcel");
    Instant due = TestNode.DEFAULT_START.plus(Duration.ofMinutes(30));
    assertEquals(new Deadline(due, "drop"), client.get("p").deadline());
    assertEquals(0, node.advance(Duration.ofMinutes(29)).fired());
    assertEquals(new TestNode.Advance(due, 1), node.advanceTo(due));
    assertTrue(client.get("p").isFinal());
    try (QuorderClient other =
        QuorderClient.builder()
            .environment(Map.of("QUORDER_ENDPOINTS", " " + node.address() + ", "))
            .build()) {
      assertEquals(
          List.of("drop", "create"),
          other.history("p", new HistoryOptions().descending()).stream()
              .map(Event::event)
              .toList());
    }
  }

  @Test
  void eventsHaveLevels() {
    client.putMachine(
        """
        machine: delivery
        version: 1
        initial: BOOKED
        attributes: {goods: {type: counts}}
        states: {BOOKED: {final: true}}
        events: {create: {supplies: {stock: goods}}}
        """);
    client.create("d", "delivery", Map.of("goods", Map.of("mug", 3)));
    Event event = client.history("d").stream().toList().getFirst();
    assertEquals(Map.of("stock", Map.of("mug", new Event.Level(3, 0, 3, 0))), event.levels());
  }

  @Test
  void recordsHaveAllKeysAndCompareThem() {
    client.putConsumer("mail", new ConsumerConfig().enters("NEW").retries(Duration.ofSeconds(2)));
    ConsumerInfo consumer = client.getConsumer("mail");
    assertEquals(List.of("NEW"), consumer.enters());
    assertEquals(List.of(Duration.ofSeconds(2)), consumer.retries());
    assertNull(consumer.machines());
    assertNull(consumer.pausedUntil());
    assertTrue(client.status().digest().index() > 0);
    client.create("p", "parcel");
    Order earlier = client.get("p");
    client.create("q", "parcel");
    Order later = client.get("p");
    assertEquals(Set.of(earlier), Set.of(later));
    assertEquals(earlier.hashCode(), later.hashCode());
    Order.Hazard rules = new Order.Hazard("enters", 1, List.of("p"), Map.of(), "rules");
    assertNotEquals(rules, new Order.Hazard("enters", 1, List.of("p"), Map.of(), "enters"));
    assertEquals(new Counts(Map.of("NEW", 2L), 2, true), client.count("parcel"));
  }

  @Test
  void theExpectedClusterOverridesTheEnvironment() {
    QuorderClient.Builder builder =
        QuorderClient.builder().environment(Map.of("QUORDER_CLUSTER", "Orders EU"));
    assertThrows(IllegalArgumentException.class, builder::build);
    try (QuorderClient other = builder.endpoints(node.address()).cluster("orders-eu").build()) {
      assertThrows(WrongClusterException.class, () -> other.get("p"));
    }
  }

  @Test
  void theClockOutlivesTheClient() {
    client.close();
    node.advance(Duration.ofHours(1));
    assertEquals(TestNode.DEFAULT_START.plus(Duration.ofHours(1)), node.now());
  }

  @Test
  void operationsKeepTheirAttributes() {
    Map<String, Object> reused = new HashMap<>(Map.of("owner", "ann"));
    Operation first = Operation.create("p", "parcel", reused);
    reused.put("owner", "bob");
    client.batch(List.of(first));
    Event created = client.feed(new FeedOptions().fromSeq(1).epoch(0)).iterator().next();
    assertEquals(Map.of("owner", "ann"), created.attributes());
  }

  @Test
  void cancellingEndsTheWaitForOrders() {
    TakeOptions waiting = new TakeOptions().maxWait(Duration.ofMinutes(1));
    CompletableFuture<?> take = client.async().take("parcel", "NEW", "drop", waiting);
    client.count("parcel"); // Afterwards, the take waits on the node.
    take.cancel(false);
    createParcels(1);
    assertEquals(1, client.take("parcel", "NEW", "drop", new TakeOptions()).size());
  }

  @Test
  void callbacksMayWaitForOtherCalls() throws InterruptedException {
    int count = 20;
    CountDownLatch all = new CountDownLatch(count);
    TakeOptions waiting = new TakeOptions().maxWait(Duration.ofMinutes(1));
    for (int i = 0; i < count; i++) {
      client
          .async()
          .take("parcel", "NEW", "drop", waiting)
          .thenRun(
              () -> {
                all.countDown();
                assertDoesNotThrow(() -> all.await());
              });
    }
    createParcels(count); // The answers arrive together.
    all.await();
  }

  @Test
  void callbacksMayBlockWithAnExecutorThatUsesItsCaller() throws Exception {
    QuorderClient other =
        QuorderClient.builder().endpoints(node.address()).executor(Runnable::run).build();
    CompletableFuture<Counts> counted =
        other
            .async()
            .take("parcel", "NEW", "drop", new TakeOptions().maxWait(Duration.ofMinutes(1)))
            .thenApply(orders -> other.count("parcel"));
    client.create("p", "parcel");
    assertEquals(1, counted.get().total());
    other.close();
  }

  @Test
  void writesHappenOnceAfterFaults() {
    node.fault("lost_answer");
    assertTrue(client.create("p", "parcel").replayed());
    node.fault("unavailable");
    assertFalse(client.send("p", "touch").replayed());
    node.fault("lost_answer");
    List<BatchResult> results =
        client.batch(List.of(Operation.send("p", "touch"), Operation.send("p", "touch")));
    assertTrue(results.get(1).orElseThrow().replayed());
    node.fault("lost_answer");
    assertEquals(
        true, client.call("order.transition", Map.of("id", "p", "event", "touch")).get("replayed"));
    assertEquals(5, client.get("p").version());
  }

  @Test
  void valuesSurvive() {
    Instant due = Instant.parse("1999-12-31T23:59:59.000001Z");
    Map<String, Object> extra =
        Map.of(
            "list",
            List.of(Long.MIN_VALUE, Long.MAX_VALUE, 1.5, true, "gr\u00fcn \ud83d\ude00"),
            "long",
            "x".repeat(9_000));
    client.create("p", "parcel", Map.of("due", due, "extra", extra));
    assertEquals(Map.of("due", Times.toMicros(due), "extra", extra), client.get("p").attributes());
    assertEquals(due, Times.toInstant(Times.toMicros(due)));
  }

  private enum Owner implements NamedValue {
    ANN_LEE;

    @Override
    public String value() {
      return "ann-lee";
    }
  }

  @Test
  void valuesKeepTheirMeaningOrAreRejected() {
    Map<String, Object> owner = Map.of("owner", Owner.ANN_LEE);
    client.create("p", "parcel", owner);
    assertEquals("ann-lee", client.get("p").attributes().get("owner"));
    assertEquals(1, client.count("parcel", new CountOptions().match(owner)).total());
    client.create("q", "parcel", Map.of("extra", Map.of(DayOfWeek.MONDAY, 30)));
    assertEquals(Map.of("MONDAY", 30L), client.get("q").attributes().get("extra"));
    for (Object value :
        List.of(
            BigDecimal.ONE,
            LocalDate.EPOCH,
            Instant.MAX,
            Duration.ZERO,
            Double.NaN,
            Map.of(1, 2))) {
      Map<String, Object> attributes = Map.of("extra", Map.of("x", List.of(value)));
      String message =
          assertThrows(BadRequestException.class, () -> client.create("r", "parcel", attributes))
              .getMessage();
      assertTrue(message.startsWith("Invalid `attributes`: `extra`: `x`: "), message);
    }
    ConsumerConfig config = new ConsumerConfig().param("lease_ms", Duration.ofSeconds(1));
    assertThrows(BadRequestException.class, () -> client.putConsumer("mail", config));
  }

  @Test
  void invalidRequestsAreRejected() {
    assertEquals(
        "attributes",
        assertThrows(
                BadRequestException.class,
                () -> client.create("p", "parcel", Map.of("due", new Object())))
            .field());
    assertEquals(
        "id",
        assertThrows(BadRequestException.class, () -> client.create("\ud83d", "parcel")).field());
    assertEquals(
        "message",
        assertThrows(
                BadRequestException.class, () -> client.putMachine("x".repeat(Request.MAX_BYTES)))
            .field());
    assertThrows(BadRequestException.class, () -> client.call("feed.subscribe", Map.of()));
    assertThrows(UnknownMethodException.class, () -> client.call("no.such", Map.of()));
    assertThrows(IllegalArgumentException.class, () -> QuorderClient.connect("host"));
    assertEquals(
        "r-1",
        assertThrows(
                NotFoundException.class,
                () -> client.send("none", "touch", Map.of(), new WriteOptions().requestId("r-1")))
            .requestId());
  }

  @Test
  void manyCallsStayInSequenceAndListsHaveAllPages() {
    client.create("p", "parcel");
    List<CompletableFuture<Receipt>> calls =
        IntStream.rangeClosed(1, 2_500)
            .mapToObj(
                version ->
                    client
                        .async()
                        .send("p", "touch", Map.of(), new WriteOptions().expectVersion(version)))
            .toList();
    calls.forEach(CompletableFuture::join);
    assertEquals(
        2_501,
        client.async().get("p").thenApply(order -> client.history("p").stream().count()).join());
    createParcels(300);
    assertEquals(
        300,
        client.orders("parcel", new ListOptions().match(Map.of("owner", "ann"))).toList().size());
    List<Optional<Order>> found =
        client.getMany(IntStream.rangeClosed(0, 300).mapToObj(i -> "p-" + i).toList());
    assertEquals("p-299", found.get(299).orElseThrow().id());
    assertTrue(found.get(300).isEmpty());
  }

  @Test
  void callsInProgressAreLimitedAndEndWithTheClient() {
    node.node().close();
    String large = "x".repeat(Request.MAX_BYTES - 1_000);
    List<CompletableFuture<Machine>> calls;
    try (QuorderClient lonely = QuorderClient.connect(node.address())) {
      calls = IntStream.range(0, 65).mapToObj(i -> lonely.async().putMachine(large)).toList();
      assertInstanceOf(
          LocalOverloadedException.class,
          assertThrows(CompletionException.class, calls.get(64)::join).getCause());
      assertThrows(
          UnreachableException.class,
          () -> lonely.get("p", new ReadOptions().timeout(Duration.ofMillis(20))));
    }
    assertInstanceOf(
        ClosedException.class,
        assertThrows(CompletionException.class, calls.getFirst()::join).getCause());
    assertThrows(ClosedException.class, () -> client.get("p"));
  }

  @Test
  void loopsWaitWhenTheyStartInAnOutageThatFillsTheLimit() throws Exception {
    node.node().close();
    Duration brief = Duration.ofMillis(5);
    try (QuorderClient lonely =
        QuorderClient.builder().endpoints(node.address()).timeout(brief).build()) {
      ReadOptions patient = new ReadOptions().timeout(Duration.ofMinutes(2));
      IntStream.range(0, EventLoop.MAX_CALLS).forEach(i -> lonely.async().get("p", patient));
      assertThrows(LocalOverloadedException.class, () -> lonely.get("p"));
      Executor threads = task -> new Thread(task).start();
      CompletableFuture<Object> loops =
          CompletableFuture.anyOf(
              CompletableFuture.runAsync(() -> lonely.consume("mail", event -> {}), threads),
              CompletableFuture.runAsync(() -> lonely.feed(new FeedOptions()).toList(), threads));
      // These loops have limits, which outlast many timeouts of the two above.
      Duration limit = brief.multipliedBy(100);
      assertThrows(
          UnreachableException.class, () -> lonely.feed(new FeedOptions().timeout(limit)).toList());
      assertThrows(
          UnreachableException.class,
          () -> lonely.consume("mail", event -> {}, new ConsumeOptions().idleTimeout(limit)));
      assertFalse(loops.isDone());
    }
  }

  @Test
  void loopsReportMistakes() {
    assertThrows(NotFoundException.class, () -> client.consume("none", event -> {}));
    try (QuorderClient other =
        QuorderClient.builder()
            .endpoints(node.address())
            .caFile(Path.of("absent.pem"))
            .timeout(Duration.ofMillis(50))
            .build()) {
      assertThrows(UnreachableException.class, () -> other.consume("none", event -> {}));
      assertThrows(UnreachableException.class, () -> other.feed(new FeedOptions()).toList());
    }
  }

  @Test
  void anErrorFailsItsEventAndEndsOneWorker() {
    client.putConsumer("mail", new ConsumerConfig().concurrency(2).retries(Duration.ofSeconds(1)));
    createParcels(20);
    List<String> handled = new CopyOnWriteArrayList<>();
    EventHandler handler =
        event -> {
          if (event.id().equals("p-0")) {
            throw new StackOverflowError();
          }
          handled.add(event.id());
        };
    assertThrows(StackOverflowError.class, () -> client.consume("mail", handler, UNTIL_IDLE));
    node.advance(Duration.ofMinutes(1));
    client.consume("mail", handler, UNTIL_IDLE);
    assertEquals(19, handled.size());
    assertEquals("StackOverflowError", client.deadLetters("mail").toList().getFirst().error());
  }

  @Test
  void anInterruptEndsTheFeed() {
    Thread caller = Thread.currentThread();
    client.async().get("none").whenComplete((order, error) -> caller.interrupt());
    assertThrows(
        CancelledException.class, () -> client.feed(new FeedOptions()).iterator().hasNext());
    assertTrue(Thread.interrupted());
  }

  @Test
  void personalDataIsErased() {
    createParcels(3);
    node.advance(Duration.ofHours(1));
    assertEquals(0, client.putHold("audit"));
    assertEquals("audit", client.retention().holds().getFirst().get("name"));
    HoldOptions narrow = new HoldOptions().machine("parcel");
    assertEquals(
        "hold",
        assertThrows(NeedsConsentException.class, () -> client.putHold("audit", narrow)).kind());
    client.putHold("audit", narrow.accept("hold"));
    client.releaseHold("audit");
    Erasure erasure = client.forgetMatching("parcel", Map.of("owner", "ann"), "request");
    assertEquals(3, erasure.forgotten());
    assertEquals(List.of("address"), erasure.erased());
    assertEquals(3, client.forgotten().toList().size());
    assertEquals(Map.of("parcel", List.of(1L)), client.machines());
    assertEquals(MACHINE, client.getMachine("parcel").source());
    assertEquals(node.address(), client.status().leader());
  }

  @Test
  void theCallerChoosesAmongSpellings() {
    client.putMachine(MACHINE.replace("parcel", "card").replace("indexed: true", "indexed: loose"));
    client.create("a", "card", Map.of("owner", "eva"));
    client.create("b", "card", Map.of("owner", "e-va"));
    Map<String, String> match = Map.of("owner", "eva");
    assertThrows(BadRequestException.class, () -> client.forgetMatching("card", match, "request"));
    Erasure tried =
        client.forgetMatching(
            "card", match, "test", new ForgetOptions().dryRun().param("limit", 1));
    assertEquals(List.of("e-va", "eva"), tried.spellings());
    assertEquals(Map.of("owner", "e-va"), tried.selected().get(1).get("attributes"));
    client.forgetMatching("card", match, "request", new ForgetOptions().spellings("eva"));
    assertEquals(List.of("a"), client.forgottenOrWaiting().toList());
  }

  @Test
  void removedEventsAreLogged() {
    client.putMachine(MACHINE.replace("parcel", "note\nkeep: 1h"));
    client.create("a", "note");
    node.advance(Duration.ofHours(3));
    List<Object> warnings = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("io.quorder");
    logger.setFilter(line -> !warnings.add(line.getParameters()[1]));
    try {
      client.putConsumer("late", new ConsumerConfig().param("from_seq", 1));
      client.resetConsumer("late", 1);
    } finally {
      logger.setFilter(null);
    }
    assertEquals(2, warnings.stream().filter(one -> one.toString().contains("Retention")).count());
  }

  @Test
  void failedEventsCanBeRetried() {
    client.putConsumer("mail", new ConsumerConfig().retries().workers("mailer"));
    client.create("p", "parcel");
    client.consume(
        "mail",
        event -> {
          throw new IOException("\u00fc".repeat(300));
        },
        UNTIL_IDLE);
    FailedEvent dead = client.deadLetters("mail").toList().getFirst();
    assertTrue(dead.error().startsWith("IOException: \u00fc"));
    assertEquals(1, client.retryEvents("mail", List.of(dead.seq())));
    client.consumeWithOperations(
        "mail",
        event -> event.version() == 1 ? List.of(Operation.send("p", "touch")) : List.of(),
        UNTIL_IDLE);
    assertEquals(2, client.get("p").version());
    client.stopConsumer("mail", "pause");
    assertEquals("pause", client.getConsumer("mail").stopped());
    client.removeConsumer("mail");
    assertEquals(List.of(), client.consumers());
  }

  @Test
  void anInterruptedWorkerReleasesItsLease() {
    client.putConsumer("mail", new ConsumerConfig());
    client.create("p", "parcel");
    client.send("p", "touch");
    client.consume(
        "mail",
        event -> {
          if (event.version() == 2) {
            throw new InterruptedException();
          }
        });
    assertTrue(Thread.interrupted());
    List<Long> versions = new ArrayList<>();
    client.consume("mail", event -> versions.add(event.version()), UNTIL_IDLE);
    assertEquals(List.of(2L), versions);
  }

  @Test
  void concurrentHandlersKeepEachOrderInSequence() {
    client.putConsumer("mail", new ConsumerConfig().concurrency(3).include("owner"));
    createParcels(200);
    client.batch(
        IntStream.range(0, 400).mapToObj(i -> Operation.send("p-" + i / 2, "touch")).toList());
    CountDownLatch together = new CountDownLatch(3);
    AtomicInteger running = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    Map<String, List<Long>> versions = new ConcurrentHashMap<>();
    client.consume(
        "mail",
        event -> {
          most.accumulateAndGet(running.incrementAndGet(), Math::max);
          together.countDown();
          together.await();
          assertEquals(new OrderSnapshot("NEW", 3, Map.of("owner", "ann")), event.order());
          versions
              .computeIfAbsent(event.id(), id -> new CopyOnWriteArrayList<>())
              .add(event.version());
          running.decrementAndGet();
        },
        UNTIL_IDLE);
    assertEquals(3, most.get());
    assertEquals(Collections.nCopies(200, List.of(1L, 2L, 3L)), List.copyOf(versions.values()));
  }
}
