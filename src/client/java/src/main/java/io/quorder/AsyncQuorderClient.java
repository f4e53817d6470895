package io.quorder;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The calls of a {@link QuorderClient} as futures. Calls that are in progress together are
 * pipelined on one connection. Writes to one order are executed in the sequence in which they were
 * started, unless one has to be repeated.
 *
 * <p>A future fails with a {@link QuorderException}. Callbacks run on the {@link
 * QuorderClient.Builder#executor}, and may block. Cancelling a future stops its retries, but a
 * write may still be executed. At most 65,536 calls and 64 MiB of requests may be in progress;
 * further calls fail with {@link LocalOverloadedException}.
 */
public final class AsyncQuorderClient {
  private final EventLoop loop;

  AsyncQuorderClient(EventLoop loop) {
    this.loop = loop;
  }

  /** Creates an order, without attributes. */
  public CompletableFuture<Receipt> create(String id, String machine) {
    return create(id, machine, Map.of());
  }

  /** Creates an order, with the default options. */
  public CompletableFuture<Receipt> create(String id, String machine, Map<String, ?> attributes) {
    return create(id, machine, attributes, new WriteOptions());
  }

  /** Starts {@link QuorderClient#create(String, String, Map, WriteOptions)}. */
  public CompletableFuture<Receipt> create(
      String id, String machine, Map<String, ?> attributes, WriteOptions options) {
    return start(Commands.create(id, machine, attributes, options), Receipt::of);
  }

  /** Sends an event to an order, without attributes. */
  public CompletableFuture<Receipt> send(String id, String event) {
    return send(id, event, Map.of());
  }

  /** Sends an event to an order, with the default options. */
  public CompletableFuture<Receipt> send(String id, String event, Map<String, ?> attributes) {
    return send(id, event, attributes, new WriteOptions());
  }

  /** Starts {@link QuorderClient#send(String, String, Map, WriteOptions)}. */
  public CompletableFuture<Receipt> send(
      String id, String event, Map<String, ?> attributes, WriteOptions options) {
    return start(Commands.send(id, event, attributes, options), Receipt::of);
  }

  /** Starts {@link QuorderClient#amend(String, String, AmendOptions)}. */
  public CompletableFuture<Receipt> amend(String id, String reason, AmendOptions options) {
    return start(Commands.amend(id, reason, options), Receipt::of);
  }

  /** Starts {@link QuorderClient#previewAmend(String, String, AmendOptions)}. */
  public CompletableFuture<Order> previewAmend(String id, String reason, AmendOptions options) {
    return start(Commands.previewAmend(id, reason, options), Order::of);
  }

  /**
   * Sends 1 to 1,024 operations in one request, and returns the result of each, with the default
   * options.
   */
  public CompletableFuture<List<BatchResult>> batch(List<Operation> operations) {
    return batch(operations, new BatchOptions());
  }

  /** Starts {@link QuorderClient#batch(List, BatchOptions)}. */
  public CompletableFuture<List<BatchResult>> batch(
      List<Operation> operations, BatchOptions options) {
    return start(
        Commands.batch(operations, options), answer -> answer.objects("results", BatchResult::of));
  }

  /**
   * Sends an event to the orders that have been in a state for the longest time, and returns them,
   * with the default options.
   */
  public CompletableFuture<List<Order>> take(String machine, String state, String event) {
    return take(machine, state, event, new TakeOptions());
  }

  /** Starts {@link QuorderClient#take(String, String, String, TakeOptions)}. */
  public CompletableFuture<List<Order>> take(
      String machine, String state, String event, TakeOptions options) {
    return start(
        Commands.take(machine, state, event, options),
        answer -> answer.objects("orders", Order::of));
  }

  /** Returns an order, with the default options. */
  public CompletableFuture<Order> get(String id) {
    return get(id, new ReadOptions());
  }

  /** Starts {@link QuorderClient#get(String, ReadOptions)}. */
  public CompletableFuture<Order> get(String id, ReadOptions options) {
    return start(Commands.get(id, options), Order::of);
  }

  /** Counts the orders of a machine in each state, with the default options. */
  public CompletableFuture<Counts> count(String machine) {
    return count(machine, new CountOptions());
  }

  /** Starts {@link QuorderClient#count(String, CountOptions)}. */
  public CompletableFuture<Counts> count(String machine, CountOptions options) {
    return start(Commands.count(machine, options), Counts::of);
  }

  /** Sets the capacity of a resource, with the default options. */
  public CompletableFuture<Capacity> putResource(String kind, String name, long capacity) {
    return putResource(kind, name, capacity, new ResourceOptions());
  }

  /** Starts {@link QuorderClient#putResource(String, String, long, ResourceOptions)}. */
  public CompletableFuture<Capacity> putResource(
      String kind, String name, long capacity, ResourceOptions options) {
    return start(Commands.putResource(kind, name, capacity, options), Capacity::of);
  }

  /** Starts {@link QuorderClient#putMachine(String)}. */
  public CompletableFuture<Machine> putMachine(String source) {
    return start(Commands.putMachine(source), Machine::of);
  }

  /** Starts {@link QuorderClient#putMachine(String, List)}. */
  public CompletableFuture<Machine> putMachine(String source, List<String> accept) {
    return start(Commands.putMachine(source, accept), Machine::of);
  }

  /**
   * Calls any method of the protocol except subscriptions, with the protocol's names and units,
   * with the default options.
   */
  public CompletableFuture<Map<String, Object>> call(String method, Map<String, ?> params) {
    return call(method, params, new CallOptions());
  }

  /** Starts {@link QuorderClient#call(String, Map, CallOptions)}. */
  public CompletableFuture<Map<String, Object>> call(
      String method, Map<String, ?> params, CallOptions options) {
    return start(Commands.call(method, params, options), Fields::values);
  }

  private <T> CompletableFuture<T> start(Command command, Function<Fields, T> convert) {
    try {
      return loop.start(command, convert, false);
    } catch (QuorderException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
