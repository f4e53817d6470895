package io.quorder;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends, repeats and ends the calls in progress, by the rules of {@link Verdict}. Runs on the I/O
 * thread.
 */
final class Calls {
  /** The number of request ids that are remembered after an unknown outcome. */
  private static final int MAX_LATE_IDS = 1_024;

  /** The number of consecutive redirects that are followed without a pause. */
  private static final int MAX_REDIRECTS = 2;

  /** Added to the timeout of a live copy, because clocks run at different speeds. */
  private static final long LIVE_MARGIN_MS = 100;

  private static final long MIN_RETRY_MS = 20;
  private static final long MAX_RETRY_MS = 1_000;
  private static final long MAX_REQUESTED_RETRY_MS = 10_000;

  // `command > file` empties a token file before the command writes the token.
  private static final long EMPTY_PAUSE_MS = 100;
  private static final int MAX_EMPTY_READS = 20;

  private final EventLoop loop;
  private final Security security;
  private final Cluster cluster;
  private final long copyTimeout;
  private final Set<Call<?>> active = new LinkedHashSet<>();

  /** The calls that wait to be sent, by destination. */
  private final Map<String, Set<Call<?>>> queues = new HashMap<>();

  /** For the request ids of calls with an unknown outcome: until when their copies are live. */
  private final Map<Command.ScopedId, Long> lateIds = new LinkedHashMap<>();

  /** The latest time of the entries dropped from {@link #lateIds}. It applies to every id. */
  private long droppedLiveUntil;

  /** At or before the next deadline or retry. */
  private long due = Clock.NEVER;

  Calls(EventLoop loop, Cluster cluster, Settings settings) {
    this.loop = loop;
    this.cluster = cluster;
    security = settings.security();
    copyTimeout = settings.copyTimeout().toMillis();
  }

  boolean isEmpty() {
    return active.isEmpty();
  }

  void begin(Call<?> call, long now) {
    active.add(call);
    for (Command.ScopedId id : call.scopedIds) {
      call.liveUntil =
          Math.max(call.liveUntil, Math.max(droppedLiveUntil, lateIds.getOrDefault(id, 0L)));
    }
    call.inDoubt = call.liveUntil > now;
    due = Math.min(due, call.deadline);
    enqueue(call);
  }

  /** Ends a call for which the program no longer waits. */
  void abandon(Call<?> call, Fault reason) {
    if (active.contains(call)) {
      if (call.copy != null && call.isWrite && call.waitMillis > 0) {
        call.copy.node.cancelWait(call.copy);
      }
      call.lastFault = reason;
      giveUp(call);
    }
  }

  void abandonAll(Fault reason) {
    List.copyOf(active).forEach(call -> abandon(call, reason));
  }

  /** Handles deadlines and retries, and sends the calls that can be sent. */
  void run(long now) {
    if (now >= due) {
      due = Clock.NEVER;
      for (Call<?> call : List.copyOf(active)) {
        if (now >= call.deadline) {
          giveUp(call);
          continue;
        }
        if (now >= call.retryAt) {
          enqueue(call);
        }
        due = Math.min(due, Math.min(call.deadline, call.retryAt));
      }
    }
    queues.forEach((destination, queue) -> dispatch(destination, queue, now));
    queues.values().removeIf(Set::isEmpty);
  }

  long due() {
    return due;
  }

  private void enqueue(Call<?> call) {
    call.retryAt = Clock.NEVER;
    queues.computeIfAbsent(call.destination, key -> new LinkedHashSet<>()).add(call);
  }

  private void dispatch(String destination, Set<Call<?>> queue, long now) {
    Node node = queue.isEmpty() ? null : cluster.choose(destination, now);
    String rejection = node != null || queue.isEmpty() ? null : cluster.rejection(destination);
    if (rejection != null) {
      List.copyOf(queue).forEach(call -> abandon(call, Fault.wrongCluster(rejection)));
    }
    for (Iterator<Call<?>> next = queue.iterator();
        node != null && node.hasRoom() && next.hasNext(); ) {
      Call<?> call = next.next();
      if (call.fence != null && call.fence.awaitsHello(node)) {
        continue;
      }
      next.remove();
      if (call.fence != null && !call.fence.admits(node)) {
        call.lastFault = Fault.unreachable("The cluster was restored or recovered.");
        giveUp(call);
        continue;
      }
      call.nodeEpoch = node.epoch;
      long left = call.deadline - now;
      if (call.waitMillis >= left) {
        // A node must not wait beyond the deadline: it could assign an order to a caller that has
        // given up.
        call.waitMillis = Math.max(left, 0) / 2;
      }
      // The last eighth of the time lets a node report "no effect" before the call ends.
      long timeout = Math.max(1, Math.min(copyTimeout, (left - call.waitMillis) * 7 / 8));
      call.copy = node.send(call, timeout, now);
    }
  }

  /**
   * Continues or ends a call after an answer. {@code faults} has the error of the call, or those of
   * its operations.
   */
  void answered(Call<?> call, Fields result, Fault error, List<Fault> faults, long now) {
    boolean live = call.isWrite && call.copy.overlapsLiveCopy;
    boolean recognised = call.isRecognised;
    boolean unauthorized = false;
    Node node = call.copy.node;
    for (Fault fault : faults) {
      if (fault.isDoubtful()) {
        putInDoubt(call);
      }
      recognised &= !fault.isDenial();
      unauthorized |= fault.is("unauthorized");
    }
    call.copy = null;
    Verdict verdict = Verdict.FINAL;
    for (Fault fault : faults) {
      Verdict one = Verdict.of(fault, live, call.inDoubt && !recognised);
      if (one.compareTo(verdict) >= 0) {
        verdict = one;
        call.lastFault = fault;
      }
    }
    long tokenRetry = unauthorized ? tokenRetryAt(call, node, now) : Clock.NEVER;
    if (tokenRetry != Clock.NEVER) {
      retryAt(call, tokenRetry);
    } else if (error != null && error.is("position_lost") && !cluster.knowsEpoch()) {
      retry(call, error, now);
    } else if (error != null && error.isScanning() && call.fence != null) {
      // The worker retries. A last, short copy could time out and look like an outage.
      call.fail(error);
      end(call);
    } else if (verdict == Verdict.FINAL && error == null) {
      call.succeed(result);
      end(call);
    } else if (verdict == Verdict.FINAL && call.results == null) {
      call.fail(error);
      end(call);
    } else if (verdict == Verdict.REDIRECT && error != null) {
      redirect(call, error.leader(), now);
    } else if (verdict == Verdict.RETRY_LATE) {
      retryAt(call, call.liveUntil);
    } else if (verdict == Verdict.UNKNOWN) {
      giveUp(call);
    } else {
      retry(call, error, now);
    }
  }

  /**
   * Repeats a call whose connection has ended. A copy that was not written completely had no
   * effect.
   */
  void lost(Call<?> call, boolean written, Fault reason, long now) {
    if (written) {
      putInDoubt(call);
    }
    call.copy = null;
    call.lastFault = reason;
    retry(call, null, now);
  }

  /**
   * Reads the token file after "unauthorized". If it has another token, replaces the connections.
   * Returns when to repeat the call, or NEVER if the answer is final.
   */
  private long tokenRetryAt(Call<?> call, Node node, long now) {
    if (security.tokenFile() == null || call.hasNewToken) {
      return Clock.NEVER;
    }
    String token = security.rereadToken();
    if (token == null) {
      boolean hasTime = now + 2 * EMPTY_PAUSE_MS < call.deadline;
      boolean waits = hasTime && call.emptyTokenReads++ < MAX_EMPTY_READS;
      return waits ? now + EMPTY_PAUSE_MS : Clock.NEVER;
    }
    if (token.equals(node.connection.token())) {
      return Clock.NEVER;
    }
    call.hasNewToken = true;
    cluster.useToken(token, now);
    return now;
  }

  private void putInDoubt(Call<?> call) {
    if (call.isWrite) {
      call.inDoubt = true;
      // The timeout starts when a node reads the copy, which may have happened just now. The clock
      // is read again because the JVM may have paused.
      call.liveUntil = Math.max(call.liveUntil, Clock.now() + call.copy.timeout + LIVE_MARGIN_MS);
    }
  }

  private void redirect(Call<?> call, String leader, long now) {
    if (cluster.learnLeader(leader, now)
        && call.destination.equals(Cluster.LEADER)
        && call.redirects < MAX_REDIRECTS) {
      call.redirects++;
      enqueue(call);
    } else {
      call.redirects = 0;
      retry(call, null, now);
    }
  }

  /** Repeats a call after the pause that the error requests, or else after the back-off. */
  private void retry(Call<?> call, Fault error, long now) {
    long pause = Clock.backoff(call.attempts++, MIN_RETRY_MS, MAX_RETRY_MS);
    if (error != null && error.details().get("retry_after_ms") instanceof Long requested) {
      pause = Math.clamp(requested, 1, MAX_REQUESTED_RETRY_MS);
      pause += ThreadLocalRandom.current().nextLong(pause / 4 + 1);
    }
    retryAt(call, now + pause);
  }

  private void retryAt(Call<?> call, long time) {
    if (time >= call.deadline) {
      giveUp(call);
    } else {
      call.retryAt = time;
      due = Math.min(due, time);
    }
  }

  private void giveUp(Call<?> call) {
    if (call.copy != null) {
      putInDoubt(call);
      call.copy.call = null;
      call.copy = null;
    }
    Set<Call<?>> queue = queues.get(call.destination);
    if (queue != null) {
      queue.remove(call);
    }
    if (call.giveUp(call.lastFault == null ? cluster.trouble() : call.lastFault)
        && call.liveUntil > Clock.now()) {
      rememberLate(call);
    }
    end(call);
  }

  /** If the program repeats this call, no refusal is final until its copies have expired. */
  private void rememberLate(Call<?> call) {
    for (Command.ScopedId id : call.scopedIds) {
      Long earlier = lateIds.remove(id);
      lateIds.put(id, Math.max(call.liveUntil, earlier == null ? 0 : earlier));
      if (lateIds.size() > MAX_LATE_IDS) {
        Iterator<Long> oldest = lateIds.values().iterator();
        droppedLiveUntil = Math.max(droppedLiveUntil, oldest.next());
        oldest.remove();
      }
    }
  }

  private void end(Call<?> call) {
    active.remove(call);
    loop.ended(call);
  }
}
