import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.annotations.SerializedName;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorder.AlreadyExistsException;
import io.quorder.FailedException;
import io.quorder.InvalidTransitionException;
import io.quorder.Job;
import io.quorder.JobHandler;
import io.quorder.ListOptions;
import io.quorder.NotFoundException;
import io.quorder.Order;
import io.quorder.QuorderClient;
import io.quorder.RefusedException;
import io.quorder.RequestIdReusedException;
import io.quorder.UnknownOutcomeException;
import io.quorder.WorkOptions;
import io.quorder.WriteOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The backend of a small shop: checkout with stock, a payment provider's webhooks, and workers. It
 * keeps no state, so you can run several instances. Every request can be repeated, on any instance.
 */
public final class Shop {
  private static final Map<String, Long> PRICES = Map.of("mug", 1999L, "tea", 450L); // In cents.
  private static final Gson JSON = new Gson();

  private record Cart(@SerializedName("customer_id") String customerId, Map<String, Long> goods) {}

  private record Payment(
      @SerializedName("payment_id") String id,
      @SerializedName("order_id") String orderId,
      long cents,
      String currency) {}

  private record Refund(
      @SerializedName("refund_id") String id,
      @SerializedName("payment_id") String paymentId,
      long cents) {}

  private record Reversal(
      @SerializedName("event_id") String id,
      @SerializedName("payment_id") String paymentId,
      long cents,
      String currency,
      String report) {}

  private record Answer(int status, Map<String, ?> body) {}

  private final QuorderClient quorder = QuorderClient.connect(); // Connects to QUORDER_ENDPOINTS.
  private final byte[] secret =
      Objects.requireNonNull(System.getenv("PAYMENT_SECRET"), "set PAYMENT_SECRET")
          .getBytes(StandardCharsets.UTF_8);
  private final List<Thread> workers = new ArrayList<>();

  private Shop() {}

  public static void main(String[] args) throws IOException {
    Shop shop = new Shop();
    HttpServer server =
        HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])), 0);
    server.createContext("/", shop::serve);
    server.setExecutor(Executors.newFixedThreadPool(32));
    Executors.newSingleThreadScheduledExecutor()
        .scheduleWithFixedDelay(shop::applyPayments, 0, 2, TimeUnit.SECONDS);
    shop.startWorker("purchase", "PAID", "pack", Shop::pack, "ship", "give_back");
    shop.startWorker("refund", "DUE", "take", shop::payBack, "paid", "give_back");
    shop.startWorker("notice", "DUE", "take", Shop::write, "sent", "failed");
    Runtime.getRuntime().addShutdownHook(new Thread(shop::stop));
    server.start();
  }

  private Map<String, Object> showOrder(String id) {
    Order order = quorder.get(id);
    Map<String, Object> shown =
        new LinkedHashMap<>(Map.of("id", order.id(), "state", order.state()));
    shown.putAll(order.attributes());
    return shown;
  }

  /**
   * Creates the order, which reserves the goods for half an hour. The browser chooses the id of the
   * order, so a second click changes nothing.
   */
  private Map<String, Object> placeOrder(String id, Cart cart) {
    if (cart == null
        || cart.customerId() == null
        || cart.goods() == null
        || cart.goods().containsValue(null)
        || !PRICES.keySet().containsAll(cart.goods().keySet())) {
      throw new JsonParseException("expected customer_id, and goods from " + PRICES.keySet());
    }
    long total =
        cart.goods().entrySet().stream()
            .mapToLong(line -> Math.multiplyExact(PRICES.get(line.getKey()), line.getValue()))
            .reduce(0, Math::addExact);
    quorder.create(
        id,
        "purchase",
        Map.of("customer_id", cart.customerId(), "goods", cart.goods(), "total_cents", total),
        new WriteOptions().requestId("checkout"));
    return showOrder(id);
  }

  /** Returns the answer to a webhook. After any refusal, the provider must retry. */
  private Answer acknowledge(String path, JsonObject body) {
    if (body == null) {
      throw new JsonParseException("expected an object");
    }
    try {
      receive(path, body);
      return new Answer(200, Map.of());
    } catch (RefusedException e) {
      return new Answer(503, Map.of("error", e.getMessage(), "code", e.code()));
    }
  }

  private void receive(String path, JsonObject body) {
    try {
      // Gson would read a missing amount as 0, and "20.00" as 20.
      if (!(body.get("cents") instanceof JsonPrimitive cents && cents.isNumber())) {
        throw new JsonParseException("expected cents");
      }
      switch (path) {
        case "/payments" -> receivePayment(read(body, Payment.class));
        case "/refunds" -> receiveRefund(read(body, Refund.class));
        default -> receiveReversal(read(body, Reversal.class));
      }
    } catch (JsonParseException | IllegalArgumentException _) { // Such as a string that is no text.
      String report = "invalid webhook to %s: %s".formatted(path, body);
      receiveReversal(
          new Reversal(field(body, "event_id"), field(body, "payment_id"), 1, null, report));
    }
  }

  private static String field(JsonObject body, String name) {
    return body.get(name) instanceof JsonPrimitive value ? value.getAsString() : null;
  }

  /** Parses the object's text, because Gson would truncate 19.99 in the object itself to 19. */
  private static <T> T read(JsonObject body, Class<T> type) {
    return JSON.fromJson(body.toString(), type);
  }

  /** The provider repeats its message until it gets status 200, so a refusal becomes a report. */
  private void receivePayment(Payment payment) {
    if (payment.id() == null || payment.currency() == null) {
      throw new JsonParseException("expected payment_id, cents and currency");
    }
    try {
      if (payment.cents() != 0) { // Otherwise the provider has only checked a card.
        recordPayment(payment);
      }
    } catch (RefusedException e) {
      String report = "payment for " + payment.orderId() + ": " + e.code();
      receiveReversal(
          new Reversal(null, payment.id(), payment.cents(), payment.currency(), report));
    }
  }

  /**
   * Records a payment under the provider's id. A repeat has no effect, unless it contradicts the
   * order with that id: then a person must decide.
   */
  private void recordPayment(Payment payment) {
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("cents", payment.cents());
    values.put("currency", payment.currency());
    values.put("sale", payment.orderId());
    try {
      WriteOptions once = new WriteOptions().requestId("webhook");
      if (!quorder.create(payment.id(), "remittance", values, once).replayed()) {
        apply(payment.id());
        return;
      }
    } catch (AlreadyExistsException | RequestIdReusedException expected) {
      // Compared below, like any repeat.
    }
    Order known = quorder.get(payment.id());
    if (!known.machine().equals("remittance")
        || known.state().equals("VOID")
        || !known.attributes().get("cents").equals(payment.cents())
        || !payment.currency().equalsIgnoreCase((String) known.attributes().get("currency"))) {
      values.put("conflicts_with", payment.id());
      values.put("report", "payment");
      quorder.create("conflict-" + UUID.randomUUID(), "remittance", values);
    }
  }

  private void receiveRefund(Refund refund) {
    if (refund.id() == null || refund.id().isEmpty() || refund.paymentId() == null) {
      throw new JsonParseException("expected refund_id, payment_id and cents");
    }
    String problem = "unmatched"; // So the payment could not stop its sale.
    try {
      recordRefund(refund);
      if (!quorder.get(refund.paymentId()).state().startsWith("REFUNDED")
          || findSale(refund.paymentId()).isEmpty()) {
        return;
      }
    } catch (RefusedException e) {
      problem = e.code();
    }
    String report = "refund " + refund.id() + ": " + problem;
    receiveReversal(new Reversal(refund.id(), refund.paymentId(), refund.cents(), null, report));
  }

  private void recordRefund(Refund refund) {
    Map<String, Object> values = Map.of("refund_id", refund.id(), "refund_cents", refund.cents());
    try {
      WriteOptions once = new WriteOptions().requestId(refund.id());
      quorder.send(refund.paymentId(), "record_refund", values, once);
    } catch (RequestIdReusedException e) {
      if (!"undone".equals(e.reason())) {
        throw e;
      }
    }
    Object recorded = quorder.get(refund.paymentId()).attributes().get("refund_ids");
    if (!(recorded instanceof List<?> ids && ids.contains(refund.id()))) {
      quorder.send(refund.paymentId(), "record_refund", values); // The first record was undone.
    }
  }

  /**
   * Stores a report, which waits for a person. The provider repeats its webhook until then, so no
   * value may cause a refusal.
   */
  private void receiveReversal(Reversal reversal) {
    long cents = Math.abs(reversal.cents());
    String report = reversal.report();
    if (cents <= 0) {
      report = "invalid amount " + reversal.cents() + ": " + report;
      cents = 1;
    }
    String eventId = storable(reversal.id(), UUID.randomUUID().toString());
    String paymentId = storable(reversal.paymentId(), "unknown");
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("conflicts_with", paymentId);
    values.put("cents", cents);
    values.put("currency", storable(reversal.currency(), "unknown"));
    values.put("report", storable(report, "unknown"));
    String digest = digest(eventId, values);
    findSale(paymentId).ifPresent(sale -> values.put("suspends", sale));
    try {
      WriteOptions once = new WriteOptions().requestId(digest);
      quorder.create("report-" + eventId, "remittance", values, once);
    } catch (RequestIdReusedException _) {
      // A redelivery, after its sale was suspended.
    } catch (RefusedException _) { // The id is taken or invalid.
      try {
        quorder.create("report-" + digest, "remittance", values);
      } catch (AlreadyExistsException _) {
        // A redelivery.
      }
    }
  }

  private static String storable(String value, String otherwise) {
    return value == null || value.isEmpty()
        ? otherwise
        : "%.500s".formatted(value).replaceAll("[\\x00\\p{Cs}]", "?");
  }

  private static String digest(String eventId, Map<String, Object> values) {
    StringBuilder text = new StringBuilder(eventId);
    values.values().forEach(value -> text.append('\0').append(value));
    try {
      byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the id of the unshipped sale with this payment, even if the payment was missed. */
  private Optional<String> findSale(String paymentId) {
    ListOptions paid =
        new ListOptions().states("PAID", "PACKING", "DEAD").match(Map.of("payment_id", paymentId));
    try {
      return quorder.orders("purchase", paid).stream().map(Order::id).findFirst();
    } catch (RefusedException e) { // For example, the token may not read sales.
      return Optional.empty();
    }
  }

  private boolean hasReport(String paymentId) {
    ListOptions waiting =
        new ListOptions().state("CONFLICT_DEAD").match(Map.of("conflicts_with", paymentId));
    return quorder.orders("remittance", waiting).iterator().hasNext();
  }

  /** Pays the sale. If it refuses, or the payment has changed, as by an undo, a person decides. */
  private void apply(String paymentId) {
    String event = hasReport(paymentId) ? "escalate" : "apply"; // A report can precede its payment.
    try {
      quorder.send(paymentId, event, Map.of(), new WriteOptions().expectVersion(1));
    } catch (NotFoundException expected) {
      // The sale may still arrive.
    } catch (RefusedException e) {
      try {
        quorder.send(paymentId, "escalate", Map.of(), new WriteOptions().reason(e.code()));
      } catch (InvalidTransitionException expected) {
        // Another instance was faster.
      }
    }
  }

  /** Applies the payments from early webhooks, files and brokers. */
  private void applyPayments() {
    try {
      for (Order payment : quorder.orders("remittance", new ListOptions().state("RECEIVED"))) {
        apply(payment.id());
      }
    } catch (RuntimeException e) { // An exception would cancel all later runs.
      e.printStackTrace();
    }
  }

  private Answer respond(String method, String path, byte[] data, String signature) {
    String body = new String(data, StandardCharsets.UTF_8);
    String id = path.matches("/orders/[^/]+") ? path.substring("/orders/".length()) : null;
    try {
      if (method.equals("GET") && id != null) {
        return new Answer(200, showOrder(id));
      }
      if (method.equals("PUT") && id != null) {
        return new Answer(200, placeOrder(id, JSON.fromJson(body, Cart.class)));
      }
      if (method.equals("POST") && path.matches("/payments|/refunds|/reversals")) {
        if (!isSigned(data, signature)) {
          return new Answer(401, Map.of("error", "wrong signature"));
        }
        return acknowledge(path, JSON.fromJson(body, JsonObject.class));
      }
      return new Answer(404, Map.of("error", "unknown path"));
    } catch (JsonParseException | ArithmeticException e) {
      return new Answer(400, Map.of("error", "invalid request: " + e.getMessage()));
    } catch (RefusedException e) { // For example, the mugs are sold out.
      return new Answer(
          e instanceof NotFoundException ? 404 : 409,
          Map.of("error", e.getMessage(), "code", e.code()));
    } catch (FailedException | UnknownOutcomeException e) { // For example, no node can be reached.
      return new Answer(503, Map.of("error", "please retry the request"));
    }
  }

  private boolean isSigned(byte[] data, String signature) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, "HmacSHA256"));
      byte[] expected =
          HexFormat.of().formatHex(mac.doFinal(data)).getBytes(StandardCharsets.UTF_8);
      return signature != null
          && MessageDigest.isEqual(expected, signature.getBytes(StandardCharsets.UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      Answer answer =
          respond(
              exchange.getRequestMethod(),
              exchange.getRequestURI().getPath(),
              exchange.getRequestBody().readNBytes(1 << 20),
              exchange.getRequestHeaders().getFirst("X-Signature"));
      byte[] body = JSON.toJson(answer.body()).getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(answer.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /**
   * Starts a worker. It takes the oldest order in {@code state} by sending it {@code event}, and
   * runs the job. It then sends {@code done} with the result, or {@code failed} after an exception.
   */
  private void startWorker(
      String machine, String state, String event, JobHandler job, String done, String failed) {
    WorkOptions options = new WorkOptions().done(done).failed(failed);
    Thread worker = new Thread(() -> quorder.work(machine, state, event, job, options));
    worker.setUncaughtExceptionHandler( // Only a mistake ends a worker, such as a missing right.
        (thread, error) -> {
          error.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    workers.add(worker);
    worker.start();
  }

  /** Lets the workers finish their orders. */
  private void stop() {
    workers.forEach(Thread::interrupt);
    try {
      for (Thread worker : workers) {
        worker.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    quorder.close();
    Runtime.getRuntime().halt(0); // After SIGTERM, the JVM would report status 143.
  }

  // These methods stand for calls to other services. A job can run twice, for example if its worker
  // was killed, so each call has an idempotency key that names its step of the business.
  private static Map<String, ?> pack(Job job) {
    print("buy a label (key %s.label)", job.order().id());
    return Map.of("tracking_id", "t-" + job.order().id());
  }

  /**
   * The key names the payment, because the refund can have another id after a restore. It also
   * names the last failed refund, or the provider would repeat that failure.
   */
  private Map<String, ?> payBack(Job job) {
    String id = (String) job.order().attributes().get("payment_id");
    if (hasReport(id)) {
      throw new IllegalStateException("a report about the payment waits for a decision");
    }
    Map<String, Object> payment = quorder.get(id).attributes();
    long cents = (Long) payment.get("cents") - (Long) payment.getOrDefault("refunded_cents", 0L);
    List<?> failed = (List<?>) payment.getOrDefault("reversed_ids", List.of());
    String key = id + ".refund" + (failed.isEmpty() ? "" : "." + failed.get(failed.size() - 1));
    if (cents > 0) {
      print("pay back %s of %s (key %s)", cents, id, key);
    }
    return Map.of();
  }

  private static Map<String, ?> write(Job job) {
    Map<String, Object> notice = job.order().attributes();
    print(
        "to %s: your order %s is %s (key %s)",
        notice.get("to"), notice.get("about"), notice.get("text"), job.order().id());
    return Map.of();
  }

  /** Writes a line at once. printf writes it in pieces, so a crash could leave half a line. */
  private static void print(String format, Object... values) {
    System.out.println(format.formatted(values));
  }
}
