package io.quorder;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;

/**
 * Makes sure that all requests of a client reach one cluster. Only the I/O thread uses it.
 *
 * <p>A client never changes its cluster, because another one would not recognise a repeated request
 * by its id. If the program names no cluster, the first answer to hello selects it. With endpoints
 * of two clusters, each run of a program could then select another one. So the first request waits
 * for the first hello of the other endpoints, and if two ids differ, the client sends no request at
 * all.
 */
final class ClusterId {
  private static final System.Logger LOG = System.getLogger("io.quorder");

  /** An endpoint that hangs delays the first request by this time. */
  private static final long WAIT_MS = 250;

  private final boolean isExpected;
  private String value;

  /** The node that has reported the id, or null. */
  private String source;

  /** The first request waits for these endpoints until {@link #waitUntil}. */
  private List<Node> awaited = List.of();

  private long waitUntil;

  /** Names the two clusters of the endpoints, or is null. */
  private String conflict;

  private boolean isSettled;
  private boolean hasWarned;

  /** {@code expected} is the id that the program has named, or "". */
  ClusterId(String expected) {
    value = expected;
    isExpected = !expected.isEmpty();
    isSettled = isExpected;
  }

  /** Handles the answer to hello. Returns a message if the node is another cluster's, else null. */
  String check(Node node, Fields hello, List<Node> nodes, long now) {
    String reported = hello.string("cluster_id");
    if (!isExpected && source == null) {
      value = reported;
      source = node.address;
      waitUntil = now + WAIT_MS;
      List<String> members = hello.strings("members");
      awaited = nodes.stream().filter(n -> n.isConfigured && !members.contains(n.address)).toList();
    }
    if (Objects.equals(reported, value)) {
      return null;
    }
    String message =
        "%s belongs to cluster '%s', not to '%s'.".formatted(node.address, reported, value);
    if (!node.isConfigured || conflict != null) {
      return message;
    }
    if (!isSettled && node.failures == 0) {
      conflict =
          "The endpoints belong to two clusters: %s to '%s', %s to '%s'."
                  .formatted(source, value, node.address, reported)
              + " Correct the list, or set QUORDER_CLUSTER.";
    } else if (!hasWarned) {
      hasWarned = true;
      LOG.log(Level.WARNING, "{0} The client skips it.", message);
    }
    return message;
  }

  /** Reports whether requests may be sent. Once it has returned true, it always does. */
  boolean settle(long now) {
    if (!isSettled && conflict == null) {
      isSettled = now >= waitUntil || awaited.stream().allMatch(n -> n.isReady || n.failures > 0);
    }
    return isSettled;
  }

  /** Returns when the wait for endpoints ends. */
  long due(long now) {
    return !isSettled && now < waitUntil ? waitUntil : Clock.NEVER;
  }

  /** Returns why a call for one of these nodes must fail at once, or null. */
  String rejection(List<Node> candidates) {
    boolean areOthers = candidates.stream().allMatch(node -> node.otherCluster != null);
    return isExpected && areOthers && !candidates.isEmpty()
        ? candidates.getFirst().otherCluster
        : conflict;
  }
}
