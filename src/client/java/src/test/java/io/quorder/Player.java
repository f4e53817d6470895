package io.quorder;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.ToNumberPolicy;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Makes calls for the tests that all clients must pass: see src/client/scenarios.md.
 *
 * <p>With the argument {@code --sessions}, one JVM plays many scenarios. Each session begins with a
 * line of arguments and environment variables, and ends with an empty line in both directions.
 */
public final class Player {
  private static final Gson JSON =
      new GsonBuilder()
          .serializeNulls()
          .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
          .create();

  private final QuorderClient client;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<Object, PlayedWorker> workers = new ConcurrentHashMap<>();

  private Player(QuorderClient client) {
    this.client = client;
  }

  public static void main(String[] args) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    if (!args[0].equals("--sessions")) {
      play(List.of(args), System.getenv(), in);
      return;
    }
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Fields session = parse(line);
      Map<String, String> environment = new HashMap<>();
      session.map("environment").forEach((name, value) -> environment.put(name, (String) value));
      play(session.strings("arguments"), environment, in);
      print("");
    }
  }

  private static Fields parse(String line) {
    return Fields.of(JSON.fromJson(line, Map.class));
  }

  private static synchronized void print(String line) {
    System.out.writeBytes((line + "\n").getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }

  private static void play(List<String> args, Map<String, String> environment, BufferedReader in)
      throws IOException {
    Player player =
        new Player(
            QuorderClient.builder()
                .environment(environment)
                .endpoints(args.get(0))
                .copyTimeout(Duration.ofMillis(Long.parseLong(args.get(1))))
                .timeout(Duration.ofMillis(Long.parseLong(args.get(2))))
                .build());
    List<CompletableFuture<Void>> answers = new ArrayList<>();
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      Fields question = parse(line);
      answers.add(
          player
              .start(question)
              .handle((result, error) -> error == null ? ok(result) : describe(error))
              .thenAccept(
                  answer -> {
                    answer.put("n", question.get("n"));
                    print(JSON.toJson(answer));
                  }));
    }
    player.client.close();
    player.threads.shutdown();
    answers.forEach(CompletableFuture::join);
  }

  private CompletableFuture<Map<String, Object>> start(Fields q) {
    AsyncQuorderClient async = client.async();
    String id = q.string("id");
    String machine = q.string("machine");
    return switch (q.string("do")) {
      case "create" ->
          async
              .create(id, machine, q.map("attributes"), writeOptions(q))
              .thenApply(Player::receipt);
      case "send" ->
          async
              .send(id, q.string("event"), q.map("attributes"), writeOptions(q))
              .thenApply(Player::receipt);
      case "amend" -> {
        AmendOptions options =
            copy(q, new AmendOptions(), "state", "attributes", "expect_version", "request_id");
        yield q.bool("dry_run")
            ? async.previewAmend(id, q.string("reason"), options).thenApply(Player::order)
            : async.amend(id, q.string("reason"), options).thenApply(Player::receipt);
      }
      case "batch" ->
          async
              .batch(
                  q.objects("operations", Player::operation),
                  copy(q, new BatchOptions(), "atomic", "request_id"))
              .thenApply(
                  results ->
                      Map.of(
                          "results",
                          results.stream()
                              .map(
                                  one ->
                                      one.error() == null
                                          ? ok(receipt(one.receipt()))
                                          : describe(one.error()))
                              .toList()));
      default -> startOther(q);
    };
  }

  private CompletableFuture<Map<String, Object>> startOther(Fields q) {
    AsyncQuorderClient async = client.async();
    String machine = q.string("machine");
    return switch (q.string("do")) {
      case "get" ->
          async
              .get(q.string("id"), copy(q, new ReadOptions(), "consistency", "min_seq"))
              .thenApply(Player::order);
      case "count" ->
          async
              .count(machine, copy(q, new CountOptions(), "match"))
              .thenApply(
                  counts ->
                      map(
                          "states",
                          counts.states(),
                          "total",
                          counts.total(),
                          "complete",
                          counts.complete()));
      case "take" ->
          async
              .take(
                  machine,
                  q.string("state"),
                  q.string("event"),
                  copy(q, new TakeOptions(), "match", "attributes", "actor", "limit", "wait_ms"))
              .thenApply(orders -> Map.of("orders", orders.stream().map(Player::order).toList()));
      case "put_resource" ->
          async
              .putResource(
                  q.string("kind"),
                  q.string("name"),
                  q.integer("capacity"),
                  copy(q, new ResourceOptions(), "expect_capacity"))
              .thenApply(set -> map("capacity", set.capacity(), "held", set.held()));
      default -> CompletableFuture.supplyAsync(() -> block(q), threads);
    };
  }

  private Map<String, Object> history(Fields q) {
    HistoryOptions options = copy(q, new HistoryOptions(), "from_version", "descending");
    Pages<Event> found = client.history(q.string("id"), options);
    List<?> events = found.stream().map(Player::event).toList();
    return map("events", events, "complete", found.isComplete());
  }

  private Map<String, Object> block(Fields q) {
    return switch (q.string("do")) {
      case "history" -> history(q);
      case "resource_history" -> {
        Pages<ResourceChange> found = client.resourceHistory(q.string("kind"), q.string("name"));
        yield map("count", found.toList().size(), "complete", found.isComplete());
      }
      case "orders" -> {
        Pages<Order> found =
            client.orders(
                q.string("machine"),
                copy(
                    q,
                    new ListOptions(),
                    "state",
                    "states",
                    "match",
                    "entered_after",
                    "by",
                    "at_least",
                    "below",
                    "prefix",
                    "descending"));
        yield map(
            "orders", found.stream().map(Player::order).toList(), "complete", found.isComplete());
      }
      case "refusals" ->
          Map.of(
              "refusals",
              client.refusals(copy(q, new RefusalOptions(), "machine", "id", "codes")).stream()
                  .map(Player::refusal)
                  .toList());
      case "get_resources" ->
          Map.of(
              "resources",
              client.getResources(q.string("kind"), q.strings("names")).stream()
                  .map(Player::resource)
                  .toList());
      case "feed" ->
          Map.of(
              "events",
              client
                  .feed(
                      copy(q, new FeedOptions(), "from_seq", "epoch", "machines", "states", "ids"))
                  .stream()
                  .limit(q.integer("count"))
                  .map(Player::event)
                  .toList());
      case "consume" -> consume(q);
      case "work" -> worker(q).work(client, q);
      case "jobs" -> worker(q).describeJobs();
      case "job_send" -> receipt(worker(q).send(q));
      case "job_end" -> worker(q).end(q);
      case "stop" -> worker(q).stop();
      default -> throw new IllegalArgumentException("unknown question " + q);
    };
  }

  private PlayedWorker worker(Fields q) {
    return workers.computeIfAbsent(q.get("worker"), name -> new PlayedWorker());
  }

  private Map<String, Object> consume(Fields q) {
    List<Long> seqs = Collections.synchronizedList(new ArrayList<>());
    client.consumeWithOperations(
        q.string("name"),
        event -> {
          seqs.add(event.seq());
          Files.writeString(
              Path.of(q.string("file")),
              event.seq() + " " + event.id() + " " + event.version() + " " + event.attempt() + "\n",
              StandardOpenOption.CREATE,
              StandardOpenOption.APPEND);
          if (q.get("wait_for") != null) {
            Files.readAllBytes(Path.of(q.string("wait_for")));
          }
          if (event.event().equals(q.get("fail")) && event.attempt() == 1) {
            throw new IOException("no address\007\r\n");
          }
          return q.get("operate") == null
              ? List.of()
              : List.of(Operation.send(q.string("operate"), "count"));
        },
        new ConsumeOptions().idleTimeout(q.duration("wait_ms")));
    return Map.of("seqs", seqs);
  }

  private static <T extends Options<T>> T copy(Fields q, T options, String... keys) {
    for (String key : keys) {
      options.param(key, q.get(key));
    }
    return q.get("call_ms") == null ? options : options.timeout(q.duration("call_ms"));
  }

  private static WriteOptions writeOptions(Fields q) {
    WriteOptions options =
        copy(
            q,
            new WriteOptions(),
            "request_id",
            "actor",
            "reason",
            "trace",
            "expect_version",
            "expect_state");
    q.map("first_of")
        .forEach((attribute, candidates) -> options.firstOf(attribute, (List<?>) candidates));
    return options;
  }

  private static Operation operation(Fields q) {
    return q.get("op").equals("create")
        ? Operation.create(
            q.string("id"), q.string("machine"), q.map("attributes"), writeOptions(q))
        : Operation.send(q.string("id"), q.string("event"), q.map("attributes"), writeOptions(q));
  }

  private static Map<String, Object> receipt(Receipt r) {
    return map(
        "id",
        r.id(),
        "event",
        r.event(),
        "to",
        r.to(),
        "version",
        r.version(),
        "seq",
        r.seq(),
        "replayed",
        r.replayed(),
        "chosen",
        r.chosen());
  }

  static Map<String, Object> order(Order o) {
    return map(
        "id", o.id(), "state", o.state(), "version", o.version(), "attributes", o.attributes());
  }

  private static Map<String, Object> event(Event e) {
    return map(
        "seq",
        e.seq(),
        "id",
        e.id(),
        "version",
        e.version(),
        "event",
        e.event(),
        "to",
        e.to(),
        "actor",
        e.actor(),
        "reason",
        e.reason(),
        "request_id",
        e.requestId(),
        "trace",
        e.trace());
  }

  private static Map<String, Object> refusal(Refusal r) {
    return map(
        "id",
        r.id(),
        "event",
        r.event(),
        "code",
        r.code(),
        "actor",
        r.actor(),
        "request_id",
        r.requestId());
  }

  private static Map<String, Object> resource(Resource r) {
    return map(
        "name",
        r.name(),
        "capacity",
        r.capacity(),
        "held",
        r.held(),
        "available",
        r.available(),
        "held_by",
        r.heldBy());
  }

  private static Map<String, Object> ok(Map<String, Object> result) {
    Map<String, Object> answer = map("outcome", "ok");
    answer.putAll(result);
    return answer;
  }

  private static Map<String, Object> describe(Throwable thrown) {
    Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    if (!(cause instanceof QuorderException error)) {
      return map("outcome", "defect", "message", cause.toString());
    }
    Map<String, Object> answer = new HashMap<>(error.details());
    answer.putAll(
        map(
            "outcome",
            switch (error) {
              case RefusedException _ -> "refused";
              case FailedException _ -> "failed";
              default -> "unknown";
            },
            "code",
            error.code(),
            "message",
            error.getMessage()));
    return answer;
  }

  private static Map<String, Object> map(Object... pairs) {
    Map<String, Object> map = new HashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      map.put((String) pairs[i], pairs[i + 1]);
    }
    return map;
  }
}
