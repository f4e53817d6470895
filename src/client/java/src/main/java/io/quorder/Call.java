package io.quorder;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/**
 * A call in progress, and its future. After the constructor, only the I/O thread uses the fields.
 */
final class Call<T> extends CompletableFuture<T> {
  final Request request;
  final String destination;
  final long deadline;
  final boolean isWrite;
  final boolean isIndependentBatch;
  final List<Command.ScopedId> scopedIds;

  /** One id, or in an independent batch one for each operation. */
  final List<String> requestIds;

  /** Whether the cluster recognises a repeat. */
  final boolean isRecognised;

  /** Whether the future has no callbacks of the program, so that the I/O thread may complete it. */
  final boolean isInternal;

  /** May be null. */
  final Fence fence;

  private final EventLoop loop;
  private final Function<Fields, T> convert;

  /** How long a node may wait before it answers. */
  long waitMillis;

  int attempts;
  int redirects;
  int emptyTokenReads;
  boolean hasNewToken;

  /** The end of the pause before the next copy. */
  long retryAt = Clock.NEVER;

  Fault lastFault;

  /**
   * For an independent batch, the Receipt's map or the Fault of each operation; null before an
   * answer.
   */
  List<Object> results;

  boolean inDoubt;
  long liveUntil;

  /** The copy in flight, or null. */
  Node.Copy copy;

  /** The epoch of the node that got the last copy. The caller may read it after the call. */
  long nodeEpoch;

  private Fields result;
  private QuorderException error;

  Call(
      EventLoop loop,
      Command command,
      Duration timeout,
      Function<Fields, T> convert,
      boolean isInternal) {
    this.loop = loop;
    this.convert = convert;
    this.isInternal = isInternal;
    command.validate();
    isWrite = command.isWrite();
    isIndependentBatch = command.isIndependentBatch();
    scopedIds = isWrite ? command.assignRequestIds() : List.of();
    requestIds =
        isIndependentBatch || scopedIds.isEmpty()
            ? scopedIds.stream().map(Command.ScopedId::id).toList()
            : List.of(scopedIds.getFirst().id());
    isRecognised = !requestIds.isEmpty() || command.isIdempotent();
    request = new Request(command);
    destination = command.destination();
    fence = command.fence;
    waitMillis = command.waitMillis();
    deadline = Clock.now() + waitMillis + timeout.toMillis();
  }

  /** Stops the retries. A copy that was sent may still be executed. */
  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    loop.abandon(this);
    return super.cancel(mayInterruptIfRunning);
  }

  /** Waits for the result. An interrupt ends the call with an exception that states its outcome. */
  T await() {
    try {
      return get();
    } catch (InterruptedException e) {
      loop.abandon(this);
      Thread.currentThread().interrupt();
      return awaitUninterruptibly();
    } catch (ExecutionException e) {
      throw forCaller(e.getCause());
    }
  }

  T awaitUninterruptibly() {
    try {
      return join();
    } catch (CompletionException e) {
      throw forCaller(e.getCause());
    }
  }

  /** Replaces the stack of the I/O thread with that of the caller. */
  static QuorderException forCaller(Throwable error) {
    return (QuorderException) error.fillInStackTrace();
  }

  /** Merges the answer to an independent batch, and returns its errors. A known receipt is kept. */
  List<Fault> mergeResults(Fields answer) {
    List<Object> merged = new ArrayList<>();
    List<Fault> faults = new ArrayList<>();
    for (Fields one : answer.objects("results", Function.identity())) {
      Object known = results == null ? null : results.get(merged.size());
      if (known instanceof Map) {
        merged.add(known);
      } else if (one.get("receipt") != null) {
        merged.add(one.map("receipt"));
      } else {
        Fault fault = Fault.of(one.get("error"));
        merged.add(fault);
        faults.add(fault);
      }
    }
    results = merged;
    return faults;
  }

  void succeed(Fields answer) {
    result = results == null ? answer : new Fields(Map.of("results", describeResults(null)));
  }

  void fail(Fault fault) {
    error =
        (fault.is("not_found") ? fault.naming(request.params()) : fault)
            .toException()
            .withRequestIds(requestIds);
  }

  /** Ends the call without a final answer. Returns whether its outcome is unknown. */
  boolean giveUp(Fault cause) {
    if (!inDoubt && (results == null || results.stream().allMatch(Fault.class::isInstance))) {
      fail(cause);
      return false;
    }
    Fault unknown =
        Fault.unknownOutcome(
            requestIds.isEmpty()
                ? "The outcome is unknown; check it before you retry the call. The last error: "
                    + cause.message()
                : "The outcome is unknown; retry the call with the same request id to find out.");
    List<BatchResult> known =
        results == null
            ? List.of()
            : describeResults(inDoubt ? unknown : null).stream()
                .map(Fields::new)
                .map(BatchResult::of)
                .toList();
    error = new UnknownOutcomeException(unknown, known).withRequestIds(requestIds);
    error.initCause(cause.toException());
    return true;
  }

  /**
   * Returns a "receipt" or an "error" for each operation. {@code override}, if not null, replaces
   * all errors.
   */
  private List<Map<String, Object>> describeResults(Fault override) {
    List<Map<String, Object>> described = new ArrayList<>();
    List<Map<String, Object>> operations = null;
    for (Object one : results) {
      if (one instanceof Fault fault) {
        int index = described.size();
        operations =
            operations == null ? new Fields(request.params()).maps("operations") : operations;
        Fault named = index < operations.size() ? fault.naming(operations.get(index)) : fault;
        List<String> id = index < requestIds.size() ? List.of(requestIds.get(index)) : List.of();
        described.add(
            Map.of(
                "error", (override == null ? named : override).toException().withRequestIds(id)));
      } else {
        described.add(Map.of("receipt", one));
      }
    }
    return described;
  }

  /** Completes the future of a call that has ended, which runs its callbacks. */
  void publish() {
    if (error != null) {
      completeExceptionally(error);
      return;
    }
    try {
      complete(convert.apply(result));
    } catch (RuntimeException e) {
      String message = "The node's response is invalid: " + e;
      completeExceptionally(
          (isWrite ? Fault.unknownOutcome(message) : Fault.protocol(message))
              .toException()
              .withRequestIds(requestIds));
    }
  }
}
