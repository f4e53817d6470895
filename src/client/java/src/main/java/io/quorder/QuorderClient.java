package io.quorder;

import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * A client of one cluster. It is thread-safe: create one when the program starts, and share it.
 *
 * <pre>{@code
 * try (QuorderClient client = QuorderClient.connect("10.0.0.1:7401,10.0.0.2:7401")) {
 *   client.send("o-7", "pay", Map.of("payment_id", "p-1"), new WriteOptions().requestId("p-1"));
 * }
 * }</pre>
 *
 * <p>The client finds the leader and repeats each call until its outcome is known or its time is
 * over. {@link RefusedException} and {@link FailedException} mean that the call had no effect, and
 * {@link UnknownOutcomeException} that it may have had one. An interrupt ends a call with {@link
 * CancelledException} or an unknown outcome, and the thread stays interrupted.
 *
 * <p>The values of attributes may be String, Long, Integer, Double, Boolean, Instant, enums, {@link
 * NamedValue}, lists and maps. Outages are logged to the {@link System.Logger} "io.quorder".
 */
public final class QuorderClient implements AutoCloseable {
  /** The limit of the protocol for the ids or names of one read. */
  private static final int MAX_IDS = 256;

  private static final System.Logger LOG = System.getLogger("io.quorder");

  private final EventLoop loop;
  private final AsyncQuorderClient async;

  private QuorderClient(Settings settings) {
    loop = new EventLoop(settings);
    async = new AsyncQuorderClient(loop);
  }

  /** Returns a client with the settings of the environment. It connects in the background. */
  public static QuorderClient connect() {
    return builder().build();
  }

  /** Returns a client for "host:port,host:port". It connects in the background. */
  public static QuorderClient connect(String endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /** Returns a builder for a client with other settings. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the methods that do not block. They share the connections of this client. */
  public AsyncQuorderClient async() {
    return async;
  }

  /** Creates an order, without attributes. */
  public Receipt create(String id, String machine) {
    return create(id, machine, Map.of());
  }

  /** Creates an order, with the default options. */
  public Receipt create(String id, String machine, Map<String, ?> attributes) {
    return create(id, machine, attributes, new WriteOptions());
  }

  /** Creates an order. */
  public Receipt create(
      String id, String machine, Map<String, ?> attributes, WriteOptions options) {
    return loop.execute(Commands.create(id, machine, attributes, options), Receipt::of);
  }

  /** Sends an event to an order, without attributes. */
  public Receipt send(String id, String event) {
    return send(id, event, Map.of());
  }

  /** Sends an event to an order, with the default options. */
  public Receipt send(String id, String event, Map<String, ?> attributes) {
    return send(id, event, attributes, new WriteOptions());
  }

  /**
   * Sends an event to an order, which may move it to another state. An attribute with the value
   * null is removed.
   */
  public Receipt send(String id, String event, Map<String, ?> attributes, WriteOptions options) {
    return loop.execute(Commands.send(id, event, attributes, options), Receipt::of);
  }

  /**
   * Corrects an order manually, without an event. The result must satisfy the rules of its state.
   */
  public Receipt amend(String id, String reason, AmendOptions options) {
    return loop.execute(Commands.amend(id, reason, options), Receipt::of);
  }

  /** Returns the order as it would be after {@link #amend}, and changes nothing. */
  public Order previewAmend(String id, String reason, AmendOptions options) {
    return loop.execute(Commands.previewAmend(id, reason, options), Order::of);
  }

  /**
   * Sends 1 to 1,024 operations in one request, and returns the result of each, with the default
   * options.
   */
  public List<BatchResult> batch(List<Operation> operations) {
    return batch(operations, new BatchOptions());
  }

  /**
   * Sends 1 to 1,024 operations in one request, and returns the result of each. If an operation of
   * an atomic batch is refused, the whole call is, with {@link RefusedException#index}.
   */
  public List<BatchResult> batch(List<Operation> operations, BatchOptions options) {
    return loop.execute(
        Commands.batch(operations, options), answer -> answer.objects("results", BatchResult::of));
  }

  /**
   * Sends an event to the orders that have been in a state for the longest time, and returns them,
   * with the default options.
   */
  public List<Order> take(String machine, String state, String event) {
    return take(machine, state, event, new TakeOptions());
  }

  /**
   * Sends an event to the orders that have been in a state for the longest time, and returns them.
   * No other caller gets the same orders.
   *
   * <p>If an answer is lost, its orders stay taken. Define a timeout that returns them to the
   * queue.
   */
  public List<Order> take(String machine, String state, String event, TakeOptions options) {
    return loop.execute(
        Commands.take(machine, state, event, options),
        answer -> answer.objects("orders", Order::of));
  }

  /** Calls a handler for the orders of a queue, with the default options. */
  public void work(String machine, String state, String event, JobHandler handler) {
    work(machine, state, event, handler, new WorkOptions());
  }

  /**
   * Takes the orders in a state by sending them an event, and calls a handler for each on another
   * thread. When the handler returns, the worker sends {@link WorkOptions#done}. If it throws, the
   * worker sends {@link WorkOptions#failed}, and the order is retried with backoff. If jobs keep
   * failing, a circuit breaker slows the worker down until one succeeds. The worker outlasts
   * outages, and needs the rights read and write. A job may run twice, for example after a crash.
   *
   * <p>The method returns after the idle timeout. If the thread is interrupted, it finishes the
   * jobs and returns, and the thread stays interrupted. After a second interrupt or {@link #close},
   * it interrupts the handlers and does not wait; their jobs are lost.
   *
   * @throws QuorderException after a mistake: a misspelt event, a refused take, a missing right,
   *     the wrong cluster, a closed client, or an outage that outlasts the idle timeout
   */
  public void work(
      String machine, String state, String event, JobHandler handler, WorkOptions options) {
    new QueueWorker(loop, machine, state, event, handler, options).run();
  }

  /** Returns an order, with the default options. */
  public Order get(String id) {
    return get(id, new ReadOptions());
  }

  /** Returns an order. The call fails with {@link NotFoundException} if it does not exist. */
  public Order get(String id, ReadOptions options) {
    return loop.execute(Commands.get(id, options), Order::of);
  }

  /** Counts the orders of a machine in each state, with the default options. */
  public Counts count(String machine) {
    return count(machine, new CountOptions());
  }

  /** Counts the orders of a machine in each state. */
  public Counts count(String machine, CountOptions options) {
    return loop.execute(Commands.count(machine, options), Counts::of);
  }

  /** Sets the capacity of a resource, with the default options. */
  public Capacity putResource(String kind, String name, long capacity) {
    return putResource(kind, name, capacity, new ResourceOptions());
  }

  /**
   * Sets the capacity of a resource. The name "*" stands for all of the kind that have no capacity
   * of their own.
   */
  public Capacity putResource(String kind, String name, long capacity, ResourceOptions options) {
    return loop.execute(Commands.putResource(kind, name, capacity, options), Capacity::of);
  }

  /** Stores a definition in YAML. Storing it again changes nothing. */
  public Machine putMachine(String source) {
    return loop.execute(Commands.putMachine(source), Machine::of);
  }

  /** Stores a definition despite these hazards: see {@link NeedsConsentException}. */
  public Machine putMachine(String source, List<String> accept) {
    return loop.execute(Commands.putMachine(source, accept), Machine::of);
  }

  /**
   * Calls any method of the protocol except subscriptions, with the protocol's names and units,
   * with the default options.
   */
  public Map<String, Object> call(String method, Map<String, ?> params) {
    return call(method, params, new CallOptions());
  }

  /**
   * Calls any method of the protocol except subscriptions, with the protocol's names and units. The
   * call is repeated like any other, and gets a request id if its method has one. In the "results"
   * of a batch, each "error" is a {@link QuorderException}.
   */
  public Map<String, Object> call(String method, Map<String, ?> params, CallOptions options) {
    return loop.execute(Commands.call(method, params, options), Fields::values);
  }

  /** Returns the order for each id, in the same sequence, with the default options. */
  public List<Optional<Order>> getMany(List<String> ids) {
    return getMany(ids, new ReadOptions());
  }

  /** Returns the order for each id, in the same sequence. */
  public List<Optional<Order>> getMany(List<String> ids, ReadOptions options) {
    return readAll(
        options.command("order.get_many"),
        "ids",
        ids,
        page -> page.objects("orders", Order::of).stream().map(Optional::ofNullable).toList());
  }

  /** Returns resources of one kind, in the sequence of the names, with the default options. */
  public List<Resource> getResources(String kind, List<String> names) {
    return getResources(kind, names, new ReadOptions());
  }

  /** Returns resources of one kind, in the sequence of the names. */
  public List<Resource> getResources(String kind, List<String> names, ReadOptions options) {
    return readAll(
        options.command("resource.get").with("kind", kind),
        "names",
        names,
        page -> page.objects("resources", Resource::of));
  }

  /** Iterates over the events of an order, with the default options. */
  public Pages<Event> history(String id) {
    return history(id, new HistoryOptions());
  }

  /**
   * Iterates over the events of an order. After the last one, {@link Pages#isComplete} is false if
   * retention has removed some of them.
   */
  public Pages<Event> history(String id, HistoryOptions options) {
    return Pages.history(loop, options.command("order.history").with("id", id));
  }

  /** Iterates over the orders of a machine, with the default options. */
  public Pages<Order> orders(String machine) {
    return orders(machine, new ListOptions());
  }

  /**
   * Iterates over the orders of a machine. Waits for a new index. After the timeout, it logs that
   * orders may be missing, and {@link Pages#isComplete} is false.
   */
  public Pages<Order> orders(String machine, ListOptions options) {
    return Pages.listing(
        loop,
        options.command("order.list").with("machine", machine),
        page -> page.objects("orders", Order::of));
  }

  /** Iterates over recently refused operations, newest first. */
  public Pages<Refusal> refusals(RefusalOptions options) {
    return Pages.listing(
        loop, options.command("order.refusals"), page -> page.objects("refusals", Refusal::of));
  }

  /**
   * Iterates over the resources of a kind that have a capacity or are held, with the default
   * options.
   */
  public Pages<Resource> resources(String kind) {
    return resources(kind, new ReadOptions());
  }

  /** Iterates over the resources of a kind that have a capacity or are held. */
  public Pages<Resource> resources(String kind, ReadOptions options) {
    return Pages.listing(
        loop,
        options.command("resource.list").with("kind", kind),
        page -> page.objects("resources", Resource::of));
  }

  /** Iterates over the changes of a resource with counts, with the default options. */
  public Pages<ResourceChange> resourceHistory(String kind, String name) {
    return resourceHistory(kind, name, new ReadOptions());
  }

  /**
   * Iterates over the changes of a resource with counts, newest first. After the last one, {@link
   * Pages#isComplete} is false if older changes are unknown.
   */
  public Pages<ResourceChange> resourceHistory(String kind, String name, ReadOptions options) {
    return Pages.listing(
        loop,
        options.command("resource.history").with("kind", kind).with("name", name),
        page -> page.objects("changes", ResourceChange::of));
  }

  /**
   * Iterates over the events of the cluster without a gap or a repeat, and waits for new ones. To
   * continue after a restart, store {@code seq() + 1} and {@code epoch()} of an event together with
   * its results. The iterator ends only with an exception: after an interrupt, after {@link
   * #close}, or with {@link PositionLostException}. It waits during an outage; {@link
   * Options#timeout} limits the wait for the first answer.
   */
  public Pages<Event> feed(FeedOptions options) {
    return new Pages<>(new Feed(loop, options));
  }

  /** Calls a handler for the events of a consumer, with the default options. */
  public void consume(String name, EventHandler handler) {
    consume(name, handler, new ConsumeOptions());
  }

  /**
   * Calls a handler for the events of a consumer. All workers of a consumer share its events. The
   * method returns when the thread is interrupted or the idle timeout is over; after {@link
   * #close}, it throws {@link ClosedException}.
   *
   * <p>With a {@link ConsumerConfig#concurrency} of 1, the handler runs on the calling thread, and
   * otherwise on up to that many threads. The events of one order stay in sequence. If the handler
   * throws an exception, the event is delivered again after a delay, and later events of its order
   * wait. After a crash, an event may be delivered twice.
   *
   * <p>An {@link Error} also counts as a failure. If it was the first attempt of the event, this
   * method then throws it.
   */
  public void consume(String name, EventHandler handler, ConsumeOptions options) {
    consumeWithOperations(
        name,
        event -> {
          handler.handle(event);
          return List.of();
        },
        options);
  }

  /**
   * Works like {@link #consume}, and executes the operations of each event exactly once, with the
   * default options.
   */
  public void consumeWithOperations(String name, OperationHandler handler) {
    consumeWithOperations(name, handler, new ConsumeOptions());
  }

  /** Works like {@link #consume}, and executes the operations of each event exactly once. */
  public void consumeWithOperations(String name, OperationHandler handler, ConsumeOptions options) {
    new Worker(loop, name, handler, options).run();
  }

  /**
   * Creates a consumer, or replaces its whole definition but keeps its position. Returns whether
   * anything has changed. Logs the cluster's warnings, such as that events were removed.
   */
  public boolean putConsumer(String name, ConsumerConfig config) {
    return changeConsumer(name, config.command("consumer.put")).bool("changed");
  }

  private Fields changeConsumer(String name, Command command) {
    Fields answer = loop.execute(command.with("name", name), Function.identity());
    for (String warning : answer.strings("warnings")) {
      LOG.log(Level.WARNING, "{0}: {1}", name, warning);
    }
    return answer;
  }

  /** Returns the definition and the state of a consumer. */
  public ConsumerInfo getConsumer(String name) {
    return loop.execute(
        new Command("consumer.list").with("name", name),
        list -> list.objects("consumers", ConsumerInfo::of).getFirst());
  }

  /** Returns all consumers. */
  public List<ConsumerInfo> consumers() {
    return Pages.listing(
            loop, new Command("consumer.list"), page -> page.objects("consumers", ConsumerInfo::of))
        .toList();
  }

  /** Iterates over the failed events of a consumer. */
  public Pages<FailedEvent> failedEvents(String name) {
    return Pages.listing(
        loop,
        new Command("consumer.parked").with("name", name),
        page -> page.objects("parked", FailedEvent::of));
  }

  /** Iterates over the events of a consumer whose last retry has failed. */
  public Pages<FailedEvent> deadLetters(String name) {
    return Pages.listing(
        loop,
        new Command("consumer.parked").with("name", name).with("dead", true),
        page -> page.objects("parked", FailedEvent::of));
  }

  /** Makes all failed events of a consumer due now, and returns their number. */
  public long retryEvents(String name) {
    return loop.execute(
        new Command("consumer.retry").with("name", name), answer -> answer.integer("count"));
  }

  /** Makes failed events of a consumer due now, and returns how many it has found. */
  public long retryEvents(String name, List<Long> seqs) {
    return loop.execute(
        new Command("consumer.retry").with("name", name).with("seqs", List.copyOf(seqs)),
        answer -> answer.integer("count"));
  }

  /** Discards failed events, so that their orders continue. Returns how many it has found. */
  public long skipEvents(String name, List<Long> seqs) {
    return loop.execute(
        new Command("consumer.skip").with("name", name).with("seqs", List.copyOf(seqs)),
        answer -> answer.integer("count"));
  }

  /**
   * Moves a consumer to an event, ends its leases and discards its failed events. Logs a warning if
   * retention has removed the oldest events.
   */
  public void resetConsumer(String name, long fromSeq) {
    changeConsumer(name, new Command("consumer.reset").with("from_seq", fromSeq));
  }

  /** Stops the deliveries of a consumer. The reason may be null. */
  public void stopConsumer(String name, String reason) {
    loop.execute(
        new Command("consumer.stop").with("name", name).with("reason", reason),
        Function.identity());
  }

  /** Lets a stopped consumer continue at its position. */
  public void startConsumer(String name) {
    loop.execute(new Command("consumer.start").with("name", name), Function.identity());
  }

  /** Removes a consumer with its position and its failed events. */
  public void removeConsumer(String name) {
    loop.execute(new Command("consumer.remove").with("name", name), Function.identity());
  }

  /** Returns the latest definition of a machine. */
  public Machine getMachine(String name) {
    return loop.execute(new Command("machine.get").with("machine", name), Machine::of);
  }

  /** Returns one version of a machine. */
  public Machine getMachine(String name, long version) {
    return loop.execute(
        new Command("machine.get").with("machine", name).with("version", version), Machine::of);
  }

  /** Returns the versions of each machine. */
  public Map<String, List<Long>> machines() {
    Map<String, List<Long>> versions = new LinkedHashMap<>();
    for (Fields one :
        loop.execute(
            new Command("machine.list"), list -> list.objects("machines", Function.identity()))) {
      versions.put(
          one.string("machine"), one.objects("versions", entry -> entry.integer("version")));
    }
    return versions;
  }

  /** Returns the status of the cluster as one node sees it, with the default options. */
  public Status status() {
    return status(new CallOptions());
  }

  /** Returns the status of the cluster as one node sees it. */
  public Status status(CallOptions options) {
    return loop.execute(options.command("cluster.status").to(options.node()), Status::of);
  }

  /** Erases the personal data of an order and its history, with the default options. */
  public Erasure forget(String id, String reason) {
    return forget(id, reason, new ForgetOptions());
  }

  /**
   * Erases the personal data of an order and its history. A live order is erased when it has ended.
   */
  public Erasure forget(String id, String reason, ForgetOptions options) {
    return loop.execute(
        options.command("order.forget").with("id", id).with("reason", reason), Erasure::of);
  }

  /**
   * Erases the personal data of all orders with these values of indexed attributes, with the
   * default options.
   */
  public Erasure forgetMatching(String machine, Map<String, ?> match, String reason) {
    return forgetMatching(machine, match, reason, new ForgetOptions());
  }

  /**
   * Erases the personal data of all orders with these values of indexed attributes. After an
   * exception, some may already be erased: repeat the call. If a loose index finds other spellings,
   * the call is rejected until {@link ForgetOptions#spellings} chooses among them.
   */
  public Erasure forgetMatching(
      String machine, Map<String, ?> match, String reason, ForgetOptions options) {
    Command command =
        options
            .command("order.forget")
            .with("machine", machine)
            .with("match", match)
            .with("reason", reason);
    Map<String, Object> total = new HashMap<>();
    do {
      Fields page = loop.execute(command, Function.identity());
      page.values().forEach((key, value) -> total.compute(key, (same, sum) -> addPage(sum, value)));
      command.with("cursor", page.get("cursor"));
    } while (command.params.containsKey("cursor"));
    return Erasure.of(new Fields(total));
  }

  /** Combines the values of a key in two pages. Numbers add up, and names appear once. */
  private static Object addPage(Object total, Object page) {
    if (total instanceof Long sum && page instanceof Long more) {
      return sum + more;
    }
    if (total instanceof List<?> first && page instanceof List<?> second) {
      List<?> both = Stream.concat(first.stream(), second.stream()).toList();
      return both.stream().allMatch(String.class::isInstance)
          ? both.stream().distinct().sorted().toList()
          : both;
    }
    return page == null ? total : page;
  }

  /** Iterates over the ids of the forgotten orders that still exist. */
  public Pages<String> forgotten() {
    return Pages.listing(loop, new Command("order.forgotten"), page -> page.strings("orders"));
  }

  /** Works like {@link #forgotten}, and includes the orders whose erasure waits for their end. */
  public Pages<String> forgottenOrWaiting() {
    Command command = new Command("order.forgotten").with("waiting", true);
    return Pages.listing(loop, command, page -> page.strings("orders"));
  }

  /** Keeps data until {@link #releaseHold}, with the default options. */
  public long putHold(String name) {
    return putHold(name, new HoldOptions());
  }

  /** Keeps data until {@link #releaseHold}. Returns the seq after which all events are kept. */
  public long putHold(String name, HoldOptions options) {
    return loop.execute(
        options.command("keep.hold").with("name", name), answer -> answer.integer("seq"));
  }

  /** Ends a hold, so that data whose period is over can be removed. */
  public void releaseHold(String name) {
    loop.execute(new Command("keep.release").with("name", name), Function.identity());
  }

  /** Returns how long machines keep their data, and the holds. */
  public Retention retention() {
    return retention(null, null);
  }

  /**
   * Returns the retention of a machine, and counts the orders that a period such as "30d" would
   * remove now. Both arguments may be null.
   */
  public Retention retention(String machine, String keep) {
    return loop.execute(
        new Command("keep.status").with("machine", machine).with("keep", keep), Retention::of);
  }

  /** Closes all connections. Calls in progress end with an exception that states their outcome. */
  @Override
  public void close() {
    loop.close();
  }

  /** Reads one item for each key. A node may answer with fewer items than requested. */
  private <T> List<T> readAll(
      Command command, String param, List<String> keys, Function<Fields, List<T>> convert) {
    List<T> found = new ArrayList<>();
    while (found.size() < keys.size()) {
      found.addAll(
          loop.execute(
              command.with(
                  param, keys.subList(found.size(), Math.min(keys.size(), found.size() + MAX_IDS))),
              convert));
    }
    return Collections.unmodifiableList(found);
  }

  /**
   * The settings of a client. Files are read for each new connection, so changes need no restart.
   */
  public static final class Builder {
    private Map<String, String> environment = System.getenv();
    private List<String> endpoints;
    private String cluster;
    private String name = "quorder-java";
    private Duration timeout = Duration.ofSeconds(30);
    private Duration copyTimeout = Duration.ofSeconds(5);
    private Duration connectTimeout = Duration.ofSeconds(2);
    private String token;
    private Path tokenFile;
    private Path caFile;
    private Path certFile;
    private Path keyFile;
    private String serverName;
    private SSLContext sslContext;
    private Executor executor;

    private Builder() {}

    /**
     * Sets some or all nodes, as "host:port" or comma-separated. The default is QUORDER_ENDPOINTS,
     * or else 127.0.0.1:7401.
     */
    public Builder endpoints(String... addresses) {
      endpoints = Settings.parseEndpoints(String.join(",", addresses));
      if (endpoints.isEmpty()) {
        throw new IllegalArgumentException("the list of endpoints is empty");
      }
      return this;
    }

    /**
     * Sets the id of the expected cluster; "" for none. The default is QUORDER_CLUSTER. Nodes of
     * other clusters get no requests. If there are no others, calls throw {@link
     * WrongClusterException}. Without an id, they throw it if the endpoints report two clusters
     * before the first request.
     */
    public Builder cluster(String id) {
      cluster = Objects.requireNonNull(id);
      return this;
    }

    /** Identifies the program to the nodes. */
    public Builder name(String program) {
      name = Objects.requireNonNull(program);
      return this;
    }

    /** Limits a whole call, with all its retries. The default is 30 s. */
    public Builder timeout(Duration limit) {
      timeout = Settings.positive("timeout", limit);
      return this;
    }

    /**
     * Limits one transmission of a request, to at most 60 s. The default is 5 s. After a lost
     * answer, a refusal is reported only when this time is over, because the first transmission may
     * be executed until then.
     */
    public Builder copyTimeout(Duration limit) {
      if (limit.compareTo(Duration.ofSeconds(60)) > 0) {
        throw new IllegalArgumentException("copyTimeout must be at most 60 s");
      }
      copyTimeout = Settings.positive("copyTimeout", limit);
      return this;
    }

    /** Limits one attempt to connect. The default is 2 s. */
    public Builder connectTimeout(Duration limit) {
      connectTimeout = Settings.positive("connectTimeout", limit);
      return this;
    }

    /** Authenticates the program. The default is QUORDER_TOKEN. */
    public Builder token(String secret) {
      token = Objects.requireNonNull(secret);
      return this;
    }

    /** Reads the token from a file. The default is QUORDER_TOKEN_FILE. */
    public Builder tokenFile(Path file) {
      tokenFile = Objects.requireNonNull(file);
      return this;
    }

    /**
     * Uses TLS, without a fallback, and trusts the authorities in this PEM file. The default is
     * QUORDER_CA_FILE.
     */
    public Builder caFile(Path file) {
      caFile = Objects.requireNonNull(file);
      return this;
    }

    /**
     * Sets the certificate of the program and its key, in PEM. The defaults are QUORDER_CERT_FILE
     * and QUORDER_KEY_FILE.
     */
    public Builder certificate(Path chain, Path key) {
      certFile = Objects.requireNonNull(chain);
      keyFile = Objects.requireNonNull(key);
      return this;
    }

    /**
     * Expects this name in the certificates of the nodes instead of their host. The default is
     * QUORDER_SERVER_NAME.
     */
    public Builder serverName(String host) {
      serverName = Objects.requireNonNull(host);
      return this;
    }

    /** Uses TLS with this context instead of PEM files. */
    public Builder sslContext(SSLContext context) {
      sslContext = Objects.requireNonNull(context);
      return this;
    }

    /**
     * Runs the callbacks of futures. It must run or reject each task, and never discard one. By
     * default, and after a rejection, the client uses its own threads.
     */
    public Builder executor(Executor callbacks) {
      executor = Objects.requireNonNull(callbacks);
      return this;
    }

    /** Reads the QUORDER_ variables from this map instead of the environment of the process. */
    public Builder environment(Map<String, String> variables) {
      environment = Objects.requireNonNull(variables);
      return this;
    }

    /**
     * Returns the client, which connects in the background. Throws IllegalArgumentException if
     * settings conflict.
     */
    public QuorderClient build() {
      List<String> addresses =
          endpoints == null
              ? Settings.parseEndpoints(
                  environment.getOrDefault("QUORDER_ENDPOINTS", "127.0.0.1:7401"))
              : endpoints;
      if (addresses.isEmpty()) {
        throw new IllegalArgumentException(
            "QUORDER_ENDPOINTS is empty; give it the host:port of a node");
      }
      return new QuorderClient(
          new Settings(
              addresses,
              Settings.parseCluster(
                  cluster == null ? environment.getOrDefault("QUORDER_CLUSTER", "") : cluster),
              name,
              timeout,
              copyTimeout,
              connectTimeout,
              security(),
              executor));
    }

    private Security security() {
      if (token != null && tokenFile != null) {
        throw new IllegalArgumentException("token and tokenFile are mutually exclusive");
      }
      if (sslContext != null && (caFile != null || certFile != null)) {
        throw new IllegalArgumentException(
            "sslContext cannot be combined with caFile or certificate");
      }
      String secret = tokenFile == null ? orVariable(token, "QUORDER_TOKEN") : null;
      Path secretFile = secret == null ? orFile(tokenFile, "QUORDER_TOKEN_FILE") : null;
      String host = orVariable(serverName, "QUORDER_SERVER_NAME");
      if (sslContext != null) {
        return new Security(secret, secretFile, sslContext, null, null, null, host);
      }
      return new Security(
          secret,
          secretFile,
          null,
          orFile(caFile, "QUORDER_CA_FILE"),
          orFile(certFile, "QUORDER_CERT_FILE"),
          orFile(keyFile, "QUORDER_KEY_FILE"),
          host);
    }

    private String orVariable(String given, String variable) {
      return given != null || environment.getOrDefault(variable, "").isEmpty()
          ? given
          : environment.get(variable);
    }

    private Path orFile(Path given, String variable) {
      String path = orVariable(null, variable);
      return given != null || path == null ? given : Path.of(path);
    }
  }
}
