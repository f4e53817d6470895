import io.quorder.ConsumeOptions;
import io.quorder.FeedOptions;
import io.quorder.ListOptions;
import io.quorder.Operation;
import io.quorder.Order;
import io.quorder.QuorderClient;
import io.quorder.WorkOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The driver for Java; see features/clients.py. */
public final class Calls {
  private final QuorderClient client = QuorderClient.connect();
  private Map<String, ?> attributes = Map.of();

  private Calls() {}

  private static <T> long count(Iterable<T> items, Predicate<T> isExpected) {
    long total = 0;
    for (T item : items) {
      total += isExpected.test(item) ? 1 : 0;
    }
    return total;
  }

  private static long countNew(Iterable<Order> orders) {
    return count(orders, order -> order.state().equals("NEW"));
  }

  private long load(String id) {
    attributes = client.get(id).attributes();
    return 1;
  }

  private long batch(String machine, List<String> ids, int size) {
    return ids.stream()
        .map(id -> Operation.create(id, machine, attributes))
        .gather(Gatherers.windowFixed(size))
        .mapToLong(batch -> count(client.batch(batch), one -> one.orElseThrow().to().equals("NEW")))
        .sum();
  }

  private long feed(String machine, List<String> ids, long fromSeq) {
    int seen = 0;
    for (var event : client.feed(new FeedOptions().fromSeq(fromSeq).machines(machine))) {
      if (!event.id().equals(ids.get(seen)) || ++seen == ids.size()) {
        break;
      }
    }
    return seen;
  }

  private long consume(String name, long idleMs) {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    var options = new ConsumeOptions().idleTimeout(Duration.ofMillis(idleMs));
    client.consume(name, event -> seen.add(event.id()), options);
    return seen.size();
  }

  private long work(String machine, int concurrency) {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    client.work(
        machine,
        "NEW",
        "pack",
        job -> {
          seen.add(job.order().id());
          return null;
        },
        new WorkOptions()
            .done("ship")
            .concurrency(concurrency)
            .idleTimeout(Duration.ZERO)
            .waitForRetries(false));
    return seen.size();
  }

  private long run(String operation, String name, int count, String argument) {
    var ids = IntStream.range(0, count).mapToObj(number -> name + "-" + number).toList();
    return switch (operation) {
      case "load" -> load(name);
      case "create" -> count(ids, id -> client.create(id, name, attributes).to().equals("NEW"));
      case "send" ->
          count(ids, id -> client.send(id, "pay", Map.of("payment", id)).to().equals("PAID"));
      case "get" -> count(ids, id -> id.equals(client.get(id).attributes().get("customer")));
      case "list" -> countNew(client.orders(name));
      case "search" ->
          count(
              ids,
              id ->
                  countNew(client.orders(name, new ListOptions().match(Map.of(argument, id))))
                      == 1);
      case "batch" -> batch(name, ids, Integer.parseInt(argument));
      case "feed" -> feed(name, ids, Long.parseLong(argument));
      case "consume" -> consume(name, Long.parseLong(argument));
      case "work" -> work(name, Integer.parseInt(argument));
      default -> throw new IllegalArgumentException(operation);
    };
  }

  public static void main(String[] args) {
    var calls = new Calls();
    try (var input = new Scanner(System.in);
        var _ = calls.client) {
      while (input.hasNext()) {
        System.out.println(calls.run(input.next(), input.next(), input.nextInt(), input.next()));
      }
    }
  }
}
