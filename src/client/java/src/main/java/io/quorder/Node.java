package io.quorder;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One address, and the requests on its connection. Only the I/O thread uses it. */
final class Node {
  /**
   * The protocol allows 1,024 unanswered requests on a connection; the rest is reserved for hello.
   */
  private static final int MAX_COPIES = 1_000;

  private static final int MAX_UNWRITTEN_BYTES = 4 << 20;

  /** A node that has not answered this long after the timeout of a copy is stuck. */
  private static final long ANSWER_GRACE_MS = 1_000;

  /** One transmission of a request that the node has not answered. */
  static final class Copy {
    /** Null after the call has ended; the answer is then dropped. */
    Call<?> call;

    Node node;
    long id;
    long timeout;
    long answerDue;

    /** The position in the output of the connection at which the copy ends. */
    long end;

    boolean overlapsLiveCopy;
  }

  final String address;

  /** Whether the program has given this address, so that it is never dropped. */
  final boolean isConfigured;

  /** The unanswered copies, by msgid, oldest first. */
  final Map<Integer, Copy> copies = new LinkedHashMap<>();

  Connection connection;

  /** Whether the node has answered hello on this connection. */
  boolean isReady;

  boolean knowsLeader;

  /** Whether the last attempt to connect has failed. */
  boolean isUnreachable;

  /** A message if the last connection has reached another cluster, else null. */
  String otherCluster;

  /** The address with which a helper thread began the last attempt, or null after a success. */
  volatile String firstIp;

  int failures;
  long epoch;

  /** When the hello was sent whose answer had the epoch. */
  long epochAskedAt;

  long connectAt;
  long suspectUntil;

  /** The time of the last hello, or of the start of the connection. */
  long askedAt;

  long heardAt;

  /** The msgid of the unanswered hello, or 0. */
  int helloId;

  boolean helloHasToken;

  /** If set, the token was replaced, and the connection gets no new calls. */
  long closeAt = Clock.NEVER;

  private int lastId;
  private long answerDue = Clock.NEVER;

  Node(String address, boolean isConfigured) {
    this.address = address;
    this.isConfigured = isConfigured;
  }

  boolean hasRoom() {
    return closeAt == Clock.NEVER
        && copies.size() < MAX_COPIES
        && connection.unwritten() < MAX_UNWRITTEN_BYTES;
  }

  Copy send(Call<?> call, long timeout, long now) {
    Copy copy = new Copy();
    copy.call = call;
    copy.timeout = timeout;
    copy.answerDue = now + call.waitMillis + timeout + ANSWER_GRACE_MS;
    copy.overlapsLiveCopy = now < call.liveUntil;
    copy.end = connection.append(call.request, nextId(), timeout, call.waitMillis);
    copy.node = this;
    copy.id = lastId;
    copies.put(lastId, copy);
    answerDue = Math.min(answerDue, copy.answerDue);
    return copy;
  }

  /** Keeps the node from assigning work to a copy whose caller has left. */
  void cancelWait(Copy waiting) {
    Request request = new Request(new Command("wait.cancel").with("request", waiting.id));
    Copy copy = new Copy();
    copy.answerDue = Clock.NEVER;
    copy.end = connection.append(request, nextId(), waiting.timeout, 0);
    copies.put(lastId, copy);
  }

  /** Sends hello. Only the first one of a connection needs the token, which may be null. */
  void sendHello(String client, String token, long now) {
    askedAt = now;
    helloId = nextId();
    helloHasToken = token != null;
    connection.append(
        new Request(
            new Command("hello").with("protocol", 1).with("client", client).with("token", token)),
        helloId,
        1_000,
        0);
  }

  private int nextId() {
    lastId = lastId % Integer.MAX_VALUE + 1;
    return lastId;
  }

  /**
   * Returns a time at or before the first one at which an answer is overdue. It is exact if it has
   * passed.
   */
  long answerDue(long now) {
    if (now >= answerDue) {
      answerDue =
          copies.values().stream().mapToLong(copy -> copy.answerDue).min().orElse(Clock.NEVER);
    }
    return answerDue;
  }

  /** Closes the connection, and returns the unanswered copies. */
  List<Copy> disconnect() {
    List<Copy> unanswered = List.copyOf(copies.values());
    connection.abort();
    connection = null;
    copies.clear();
    isReady = false;
    knowsLeader = false;
    helloId = 0;
    closeAt = Clock.NEVER;
    return unanswered;
  }
}
